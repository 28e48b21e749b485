// Operations on an edge of this machine: its checks and its deny list.

import * as v from 'valibot'
import { checkServer } from '../../../cli/commands/edge/check-server.ts'
import { edgeSettings } from '../../../cli/read-edge-settings.ts'
import { addDenyRule, listDenyRules, removeDenyRule } from '../../../client/deny-rules.ts'
import { serverOperation, text } from './operation.ts'

const rule = text(4096)

export const edgeOperations = {
  'edge.check': serverOperation({
    input: {},
    run: async (_, { server }) => ({ checks: await checkServer(server) }),
  }),
  'deny.list': serverOperation({
    input: {},
    async run(_, { server }) {
      const { data, settings } = await edgeSettings(server)
      return listDenyRules({ data, denyLists: settings['content.denyLists'] })
    },
  }),
  'deny.add': serverOperation({
    input: { rule, reason: v.optional(text(1000)) },
    run: async (input, { server }) => addDenyRule({ ...input, data: (await edgeSettings(server)).data }),
  }),
  'deny.remove': serverOperation({
    input: { rule },
    run: async (input, { server }) => removeDenyRule({ ...input, data: (await edgeSettings(server)).data }),
  }),
}
