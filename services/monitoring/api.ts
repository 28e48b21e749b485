// The form of a past problem, and the route at which an edge tells the others its time and its withdrawals.

import * as v from 'valibot'
import { defineRoutes } from '../../base/api/route.ts'
import { about, type Infer, knownWord, nonNegative, wholeNumber } from '../../base/schema.ts'

/** Maximum number of withdrawn sites that an edge announces, and likewise of roots. */
export const withdrawnMax = 5000
const withdrawn = v.pipe(v.array(v.pipe(v.string(), v.maxLength(120))), v.maxLength(withdrawnMax))

export const pastProblem = v.object({
  key: about(v.string(), 'The same each time that the problem occurs.'),
  kind: about(v.string(), 'As in the status, such as `edge` or `origin`.'),
  what: v.string(),
  edge: about(v.optional(v.string()), 'The address of the edge that had it.'),
  site: v.optional(v.string()),
  domain: v.optional(v.string()),
  seenBy: about(v.array(v.string()), 'The addresses of the edges that noted it.'),
  beganAt: wholeNumber,
  lastAt: about(wholeNumber, 'Its end, or when it was last seen.'),
  state: about(knownWord(['open', 'ended', 'lost'], 'lost'), '`lost` if no edge saw its end.'),
  times: about(wholeNumber, 'Above 1 if it came and went.'),
})
export type PastProblem = Infer<typeof pastProblem>

export const monitoringApi = defineRoutes({
  condition: {
    method: 'GET',
    path: '/inxt/condition',
    summary: 'Returns the time of the edge, and the work that other edges must not give it.',
    caller: 'anybody',
    rate: { perS: 20, burst: 200 },
    response: v.object({
      peer: v.string(),
      now: about(nonNegative, 'The system time in ms since the epoch.'),
      hasSkippedTime: about(
        v.optional(v.boolean()),
        'Whether jumps and downtime have added ten minutes or more to its date in the last day of running time.',
      ),
      unpaidCauses: about(
        v.optional(withdrawn),
        'For each of `unpaidSites`: `balance`, `cap`, `prices`, `daily-max`, `edge` or `name`.',
      ),
      withdrawal: v.object({
        hasWrongClock: v.boolean(),
        hasOldChain: v.optional(v.boolean()),
        lacksZones: about(
          v.optional(v.boolean()),
          'Whether `hasOldChain` is set only because the edge is fetching its zones.',
        ),
        hasOldRights: about(
          v.optional(v.boolean()),
          'Whether its endpoints lag, so that it refuses uploads.',
        ),
        hasFullDisk: v.boolean(),
        lacksIpv6: about(
          v.optional(v.boolean()),
          'Whether the machine has lost its registered IPv6 address.',
        ),
        deniedSites: about(withdrawn, 'The labels of the sites that its operator denies.'),
        incompleteSites: about(withdrawn, 'The labels of the sites that it cannot serve completely.'),
        unpaidSites: about(
          v.optional(withdrawn),
          'The incomplete sites that it refuses because they are not paid for.',
        ),
        deniedRoots: about(withdrawn, 'The CIDs that it does not store.'),
        hasHttp3: about(v.optional(v.boolean()), 'Its HTTP/3 proxy is running.'),
        returnShare: about(
          v.optional(v.pipe(nonNegative, v.maxValue(1))),
          'The part of its usual DNS answers that it asks for after a failure.',
        ),
      }),
    }),
  },
})
