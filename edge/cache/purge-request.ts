// What the owner of a site can name in a purge.

import * as v from 'valibot'
import { about, type Infer } from '../../base/schema.ts'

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
