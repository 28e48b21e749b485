// The health of origins, records, services and applications, as the edges have agreed on it.

import * as v from 'valibot'
import { defineRoutes } from '../../../base/api/route.ts'
import { about, type Infer, knownWord, wholeNumber } from '../../../base/schema.ts'

export const targetKinds = ['origin', 'record', 'service', 'application'] as const
export const healthStates = ['healthy', 'failing', 'not-checked'] as const
export const changesMax = 10

export type TargetKind = (typeof targetKinds)[number]
export type HealthState = (typeof healthStates)[number]

const state = knownWord(healthStates, 'not-checked')
const reason = about(v.string(), 'Why the target fails or is not checked. A healthy one may have a remark.')

const healthChange = v.object({ at: wholeNumber, state, reason })

export const targetHealth = v.object({
  id: about(v.string(), 'The same at all edges, and while the target and its check stay the same.'),
  kind: knownWord(targetKinds, 'service'),
  site: about(v.optional(v.string()), 'For a record, the site for which its domain was claimed.'),
  domain: about(v.optional(v.string()), 'Only records have one.'),
  name: about(v.string(), 'The host of a record, the name of a service, or the URL of an origin.'),
  target: about(v.string(), 'The address or URL that is checked.'),
  check: about(v.string(), 'The check in words.'),
  state,
  reason,
  failingEdge: about(v.optional(v.string()), 'The address of the one edge at which a healthy target fails.'),
  isPending: about(v.optional(v.boolean()), 'True while the first result is awaited.'),
  isPrivate: about(v.optional(v.boolean()), 'True for a service with an access list.'),
  isTunnel: about(v.optional(v.boolean()), 'True for a service that visitors reach through the edges.'),
  since: about(wholeNumber, 'Start of the state, in ms since the epoch.'),
  changes: about(v.array(healthChange), 'The last ten changes of the state, newest first.'),
  affectsVisitors: about(v.boolean(), 'True if the target fails, and no other target replaces it.'),
})

export type HealthChange = Infer<typeof healthChange>
export type TargetHealth = Infer<typeof targetHealth>

const siteFailure = v.object({
  site: v.string(),
  reason: v.string(),
  isLasting: about(v.boolean(), 'True once the failure is the problem `errors`.'),
})

export type SiteFailure = Infer<typeof siteFailure>

const targets = v.object({ targets: about(v.array(targetHealth), 'Failing targets come first.') })

export const healthApi = defineRoutes({
  list: {
    method: 'GET',
    path: '/inxt/health',
    summary: 'Lists the health of the targets that the caller may change, or whose logs it may read.',
    caller: 'member',
    rate: { perS: 10, burst: 100 },
    query: v.object({ site: v.optional(v.string()), domain: v.optional(v.string()) }),
    response: v.object({
      ...targets.entries,
      failingSites: about(
        v.optional(v.array(v.string())),
        'Sites of the caller whose visitors get errors at this edge, or are affected by a failing target.',
      ),
      siteFailures: about(
        v.optional(v.array(siteFailure)),
        'What the visitors of these sites get at this edge.',
      ),
    }),
  },
  tryOrigins: {
    method: 'GET',
    path: '/inxt/failing-origins',
    summary: 'Checks the origins of all sites from this edge. It needs the local secret of the edge.',
    caller: 'anybody',
    response: v.object({ failing: v.array(v.pick(targetHealth, ['site', 'target', 'reason'])) }),
  },
  ofDomain: {
    method: 'GET',
    path: '/inxt/domains/<domain>/health',
    summary: 'Lists the health of the records of a domain, for those who may read these.',
    caller: 'anybody',
    needsKey: true,
    rate: { perS: 10, burst: 100 },
    response: targets,
  },
})
