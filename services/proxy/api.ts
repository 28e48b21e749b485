// The route that purges the cached responses of a site's origins.

import * as v from 'valibot'
import { defineRoutes, type ResponseOf } from '../../base/api/route.ts'
import { about, type Infer } from '../../base/schema.ts'

export const purgeBytesMax = 64 * 1024
/** Maximum URLs per purge, and likewise prefixes and tags. */
export const purgedMax = 500

export const purgedUrl = /^(\/|https?:\/\/)/i

const urls = v.pipe(
  v.array(
    v.pipe(
      v.string(),
      v.regex(purgedUrl, 'must begin with "/", "http://" or "https://"'),
      v.regex(
        /(?<!\*)$/,
        'ends in "*", which is not a wildcard here: list it under "prefixes" without the star',
      ),
    ),
  ),
  v.maxLength(purgedMax),
)
const tags = v.pipe(
  v.array(v.pipe(v.string(), v.regex(/^[^\s,]{1,1024}$/, 'must be one word without a comma'))),
  v.maxLength(purgedMax),
)

export const purge = v.object({
  urls: about(v.optional(urls), 'Paths or URLs. One without a query stands for all its queries.'),
  prefixes: about(v.optional(urls), 'Prefixes of paths or URLs.'),
  tags: about(v.optional(tags), 'Values of Cache-Tag or Surrogate-Key.'),
  all: about(v.optional(v.boolean()), 'All cached responses of the site.'),
})

export type Purge = Infer<typeof purge>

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
      unsupported: about(
        v.array(v.string()),
        'Always empty. Up to release 0.5.0, it listed the edges of release 0.2.0.',
      ),
    }),
  },
})

export type PurgeResult = ResponseOf<typeof proxyApi.purge>
