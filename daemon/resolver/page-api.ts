// The JSON routes of the local resolver's page, which the `inxt resolver` commands call (status-page-handler.ts).

import * as v from 'valibot'
import { defineRoutes, numberParameter } from '../../base/api/route.ts'
import { about, type Infer } from '../../base/schema.ts'

const texts = v.array(v.string())

const logIn = about(
  v.nullable(v.object({ servers: texts, until: v.number() })),
  'The servers of the local network answer until this time, for its log-in page.',
)

const loggedQuery = v.object({
  at: v.number(),
  name: v.string(),
  type: v.string(),
  client: v.string(),
  rcode: v.string(),
  security: v.string(),
  source: v.string(),
  tookMs: v.number(),
})

const provedName = v.object({
  name: v.string(),
  isRegistered: v.boolean(),
  block: about(v.number(), 'The state of this block proves the name.'),
  source: v.string(),
  provedAt: v.number(),
  edge: v.nullable(v.object({ address: v.string(), rttMs: v.nullable(v.number()) })),
})

const resolverStatus = v.object({
  addresses: texts,
  startedAt: v.number(),
  statistics: v.object({
    queries: v.number(),
    cached: v.number(),
    blocked: v.number(),
    failed: v.number(),
    stale: v.number(),
    secure: v.number(),
    perSecond: v.array(v.number()),
    topBlocked: v.array(v.object({ name: v.string(), list: v.string(), count: v.number() })),
    log: v.array(loggedQuery),
  }),
  cache: v.object({ entries: v.number(), bytes: v.number() }),
  upstreams: about(
    v.array(v.object({ server: v.string(), ms: v.nullable(v.number()), failures: v.number() })),
    'The servers that were queried last. `ms` is null for a server that has never answered.',
  ),
  lists: about(
    v.array(
      v.object({
        file: v.string(),
        kind: v.string(),
        names: v.number(),
        ignored: v.number(),
        firstIgnored: v.optional(v.object({ line: v.number(), text: v.string() })),
      }),
    ),
    'The files of the user, with the number of names and of ignored lines.',
  ),
  logIn,
  problem: about(v.nullable(v.string()), 'The reason why names cannot be looked up now.'),
  network: v.nullable(
    v.object({
      suffix: v.string(),
      names: v.array(provedName),
      edges: v.array(v.object({ address: v.string(), rttMs: v.nullable(v.number()), isLiar: v.boolean() })),
    }),
  ),
})

const explanation = v.object({
  name: v.string(),
  type: v.string(),
  rcode: v.string(),
  security: about(
    v.string(),
    '`secure`, `insecure`, `bogus`, `proved` (by the chain), `blocked` or `indeterminate`.',
  ),
  answers: texts,
  source: v.string(),
  isCached: v.boolean(),
  isStale: v.boolean(),
  ttlS: v.number(),
  reason: about(v.string(), 'The reason why the name failed, was blocked or is insecure.'),
})

export const resolverApi = defineRoutes({
  status: {
    method: 'GET',
    path: '/status',
    summary: 'Returns the state of the resolver.',
    caller: 'anybody',
    response: resolverStatus,
  },
  why: {
    method: 'GET',
    path: '/why',
    summary: 'Explains how a name is answered now.',
    caller: 'anybody',
    query: v.object({ name: v.string(), type: v.string() }),
    response: explanation,
  },
  flush: {
    method: 'POST',
    path: '/flush',
    summary: 'Removes a name and the names below it from the cache.',
    caller: 'anybody',
    bytesMax: 0,
    query: v.object({ name: v.string() }),
    response: v.object({ removed: v.number() }),
  },
  logIn: {
    method: 'POST',
    path: '/login',
    summary: 'Queries the servers of the local network for some minutes. 0 ends that.',
    caller: 'anybody',
    bytesMax: 0,
    query: v.object({ minutes: numberParameter(0, 120) }),
    response: v.object({ logIn }),
  },
})

export type ResolverStatus = Infer<typeof resolverStatus>
export type Explanation = Infer<typeof explanation>
