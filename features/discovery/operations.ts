// The dashboard's operations on the services below a site.

import * as v from 'valibot'
import { operation, site, text } from '../../dashboard/server/operations/operation.ts'
import { listServices, removeService } from './client/registered-services.ts'

export const operations = {
  'service.list': operation({
    input: { site },
    needs: 'owner',
    run: (input, { request }) => listServices({ network: request.network, under: input.site }),
  }),
  'service.remove': operation({
    input: { name: text(65_535), under: text(253), type: v.optional(text(253)), host: v.optional(text(64)) },
    needs: 'local',
    run: (input, { request }) => removeService({ ...input, ...request }),
  }),
}
