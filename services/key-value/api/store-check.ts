// The route by which `inxt doctor` has an edge try the stores of a site.

import * as v from 'valibot'
import { defineRoutes } from '../../../base/api/route.ts'
import { about } from '../../../base/schema.ts'

export const storeCheckApi = defineRoutes({
  check: {
    method: 'GET',
    path: '/inxt/stores/<name>/check',
    summary:
      'Reads from the key-value store, the databases, the buckets and the secrets of a site. It creates none of them.',
    caller: 'anybody',
    // It wakes stores, as the visit of a function does.
    rate: { perS: 1, burst: 30 },
    response: v.object({
      failures: v.array(v.object({ what: v.string(), hint: v.string() })),
      isComplete: about(v.boolean(), 'False if too few edges answer to tell which of them the site has.'),
      lacksSecret: about(
        v.optional(v.boolean()),
        'Whether a declared secret is not set. Missing if the edge cannot tell.',
      ),
    }),
  },
})
