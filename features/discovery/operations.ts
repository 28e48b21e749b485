// The dashboard's operations on the services below a site.

import * as v from 'valibot'
import { reading, site, text } from '../../dashboard/server/operations/operation.ts'
import { replacement } from '../../dashboard/server/operations/replacement.ts'
import { listServices, removeService } from './client/registered-services.ts'

export const operations = {
  'service.list': reading({
    input: { site },
    needs: 'owner',
    run: (input, { request }) => listServices({ network: request.network, under: input.site }),
  }),
  'service.remove': replacement({
    input: { name: text(65_535), under: text(253), type: v.optional(text(253)), host: v.optional(text(64)) },
    needs: 'local',
    shown: v.object({ addresses: v.array(v.string()), port: v.number() }),
    what: ({ name }) => `The service ${name}`,
    current: async ({ name, under, type, host }, { network }) =>
      (await listServices({ network, under, type })).find(
        one => one.name === name && one.domain === under && one.addresses[0] === host,
      ),
    run: (input, { request }) => removeService({ ...input, ...request }),
  }),
}
