// Operations on an edge of this machine: its checks and its deny list.

import * as v from 'valibot'
import { checkDelegation, isDelegable, readParent } from '../../../client/checks/delegation.ts'
import { addDenyRule, listDenyRules, removeDenyRule } from '../../../client/content/deny-rules.ts'
import { checkOpenDelegation } from '../../../client/delegation/check-open-delegation.ts'
import { provenEdges } from '../../../client/edges/registry-from-edges.ts'
import { edgeSettings } from '../../../client/server/edge-settings.ts'
import { openNetworkChain } from '../../../client/wallet/network-chain.ts'
import { serverOperation, text } from './operation.ts'

const rule = text(4096)

export const edgeOperations = {
  'edge.check': serverOperation({
    kind: 'reading',
    input: {},
    run: async (_, { checkServer }) => ({ checks: await checkServer() }),
  }),
  'edge.checkDelegation': serverOperation({
    kind: 'reading',
    input: {},
    async run(_, { server, commandOptions }) {
      const roots = (await edgeSettings(server)).settings['domains.roots'].split(',')
      await using chain = await openNetworkChain(commandOptions)
      const { suffix, builtIn } = chain.addresses
      const registered = await provenEdges(chain)
      if (builtIn || !isDelegable(suffix, registered)) return await checkDelegation(suffix, registered, roots)
      return await checkOpenDelegation(await readParent(suffix, roots), {
        roots,
        suffix,
        chain,
        registered,
        serving: [],
      })
    },
  }),
  'deny.list': serverOperation({
    kind: 'reading',
    input: {},
    async run(_, { server }) {
      const { data, settings } = await edgeSettings(server)
      return listDenyRules({ data, denyLists: settings['content.denyLists'] })
    },
  }),
  'deny.add': serverOperation({
    kind: 'unconditional',
    input: { rule, reason: v.optional(text(1000)) },
    run: async (input, { server }) => addDenyRule({ ...input, data: (await edgeSettings(server)).data }),
  }),
  'deny.remove': serverOperation({
    kind: 'unconditional',
    input: { rule },
    run: async (input, { server }) => removeDenyRule({ ...input, data: (await edgeSettings(server)).data }),
  }),
}
