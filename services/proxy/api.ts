// The route that purges the cached responses of a site's origins.

import * as v from 'valibot'
import { defineRoutes, type ResponseOf } from '../../base/api/route.ts'
import { about } from '../../base/schema.ts'
import { purge } from '../../edge/cache/purge-request.ts'

export const purgeBytesMax = 64 * 1024

export const proxyApi = defineRoutes({
  purge: {
    method: 'POST',
    path: '/inxt/purge/<name>',
    summary:
      'Removes cached responses of the origins of a site at all edges, and says which of them confirmed.',
    caller: 'purger',
    action: 'purge',
    isBelowSites: true,
    rate: { perS: 20, burst: 200 },
    bytesMax: purgeBytesMax,
    // Otherwise a request with a misspelt field would succeed and purge nothing.
    body: v.strictObject(purge.entries, ({ expected }) =>
      expected === 'never' ? 'is unknown; use urls, prefixes, tags or all' : 'must be an object',
    ),
    response: v.object({
      confirmed: about(v.array(v.string()), 'The addresses of the edges that have removed the responses.'),
      unconfirmed: about(
        v.array(v.string()),
        'These live edges did not answer. They catch up before they serve.',
      ),
    }),
  },
})

export type PurgeResult = ResponseOf<typeof proxyApi.purge>
