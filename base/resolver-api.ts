// The JSON routes of the local resolver, which its page and the `inxt resolver` commands call.

import * as v from 'valibot'
import { defineRoutes, numberParameter } from './api/route.ts'
import { about, type Infer } from './schema.ts'

const texts = v.array(v.string())

const logIn = about(
  v.nullable(v.object({ servers: texts, until: v.number() })),
  'The servers of the local network answer until this time, for its log-in page.',
)

const pausedUntil = about(v.nullable(v.number()), 'No list blocks a name until this time.')

const line = v.pipe(v.string(), v.maxLength(2000), v.regex(/^[^\n\r]*$/, 'must be one line'))
const lines = v.pipe(v.array(line), v.maxLength(5000))
const lists = v.pipe(v.array(line), v.maxLength(100))

const client = v.strictObject(
  {
    name: v.pipe(line, v.minLength(1), v.maxLength(60)),
    addresses: v.pipe(lists, v.minLength(1)),
    usesCommonLists: v.optional(v.boolean(), true),
    block: v.optional(lists, []),
    rules: v.optional(lines, []),
  },
  'is not valid: a client has a name and addresses, and may have usesCommonLists, block and rules',
)

/** Settings of the configuration file that the page can change. */
export const editableSettings = v.object({
  block: lists,
  unblock: lists,
  rules: lines,
  localRecords: lines,
  clients: v.pipe(
    v.array(client),
    v.maxLength(200),
    v.check(all => new Set(all.map(({ name }) => name)).size === all.length, 'must have different names'),
  ),
  queryLog: v.picklist(['off', 'names', 'clients']),
})

export const dayCounts = v.object({
  day: v.string(),
  queries: v.number(),
  blocked: v.number(),
  failed: v.number(),
})
const counted = v.object({ name: v.string(), count: v.number() })
const label = about(v.string(), 'The name that the user gave the client, if any.')
const password = v.pipe(v.string(), v.maxLength(200))
const bytesMax = 512 * 1024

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
        problem: v.optional(v.string()),
      }),
    ),
    'The files of the user, with the number of names and of ignored lines.',
  ),
  logIn,
  problem: about(v.nullable(v.string()), 'The reason why names cannot be looked up now.'),
  route: v.optional(
    v.object({
      kind: about(v.string(), '`recursion`, `forwarder`, `fallback`, `router`, `unvalidated` or `none`.'),
      text: about(v.string(), 'How names are resolved, and why.'),
      offersLogIn: v.boolean(),
      localDomains: v.array(v.object({ domain: v.string(), servers: texts })),
    }),
  ),
  pausedUntil: v.optional(pausedUntil),
  configuration: v.optional(
    v.object({
      file: v.string(),
      problem: about(v.nullable(v.string()), 'The reason why the file is not in effect.'),
      queryLog: v.string(),
      isLogFixed: about(v.boolean(), 'An option sets the level of the log, so the file cannot.'),
    }),
  ),
  access: v.optional(v.object({ isAdmitted: v.boolean(), hasPassword: v.boolean() })),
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
  rule: about(
    v.optional(v.object({ list: v.string(), line: v.number(), text: v.string() })),
    'The rule that blocks or allows the name.',
  ),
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
    query: v.object({
      name: v.optional(v.string(), '.'),
      type: v.optional(v.string(), 'A'),
      client: v.optional(v.string()),
    }),
    response: explanation,
  },
  flush: {
    method: 'POST',
    path: '/flush',
    summary: 'Removes a name and the names below it from the cache.',
    caller: 'anybody',
    bytesMax: 0,
    query: v.object({ name: v.optional(v.string(), '.') }),
    response: v.object({ removed: v.number() }),
  },
  check: {
    method: 'POST',
    path: '/check',
    summary: 'Tests the external services that the resolver uses.',
    caller: 'anybody',
    bytesMax: 0,
    response: v.object({
      checks: v.array(
        v.object({
          name: v.string(),
          state: v.picklist(['ok', 'warning', 'failed']),
          what: v.string(),
          hint: v.string(),
        }),
      ),
    }),
  },
  logIn: {
    method: 'POST',
    path: '/login',
    summary: 'Queries the servers of the local network for some minutes. 0 ends that.',
    caller: 'anybody',
    bytesMax: 0,
    query: v.object({ minutes: v.optional(numberParameter(0, 120), '10') }),
    response: v.object({ logIn }),
  },
  pause: {
    method: 'POST',
    path: '/pause',
    summary: 'Pauses blocking for some minutes. 0 resumes it.',
    caller: 'anybody',
    bytesMax: 0,
    query: v.object({ minutes: numberParameter(0, 1440) }),
    response: v.object({ pausedUntil }),
  },
  history: {
    method: 'GET',
    path: '/history',
    summary: 'Returns the counts of each day, and the most frequent names and clients of the last days.',
    caller: 'anybody',
    query: v.object({ days: v.optional(numberParameter(1, 90), '1') }),
    response: v.object({
      days: v.array(dayCounts),
      allowed: v.array(counted),
      blocked: v.array(counted),
      clients: v.array(v.object({ ...counted.entries, label })),
    }),
  },
  queries: {
    method: 'GET',
    path: '/queries',
    summary: 'Searches the query log for a part of a name or a client.',
    caller: 'anybody',
    query: v.object({
      search: v.optional(v.pipe(v.string(), v.trim(), v.maxLength(255)), ''),
      only: v.optional(v.picklist(['all', 'blocked', 'failed']), 'all'),
      before: v.optional(numberParameter(0, Number.MAX_SAFE_INTEGER)),
    }),
    response: v.object({
      queries: v.array(v.object({ ...loggedQuery.entries, id: v.number(), label })),
      hasMore: v.boolean(),
    }),
  },
  settings: {
    method: 'GET',
    path: '/settings',
    summary: 'Returns the settings that the page can change.',
    caller: 'anybody',
    response: editableSettings,
  },
  changeSettings: {
    method: 'POST',
    path: '/settings',
    summary: 'Applies the given settings, and saves them in the configuration file.',
    caller: 'anybody',
    bytesMax,
    body: v.partial(v.strictObject(editableSettings.entries, 'cannot be changed here')),
    response: editableSettings,
  },
  setRule: {
    method: 'POST',
    path: '/rule',
    summary: 'Blocks or unblocks a domain: for the client with this name or address, or without one for all.',
    caller: 'anybody',
    bytesMax,
    body: v.object({ name: line, isBlocked: v.boolean(), client: v.optional(line) }),
    response: v.object({
      rule: v.string(),
      /** Name of the client that the rule applies to. */
      client: v.optional(v.string()),
      /** Clients whose own settings override a common rule. */
      exceptFor: v.array(v.string()),
    }),
  },
  setPassword: {
    method: 'POST',
    path: '/password',
    summary: 'Sets the password with which other machines sign in.',
    caller: 'anybody',
    bytesMax: 1000,
    body: v.object({ password: v.pipe(password, v.minLength(8)) }),
    response: v.object({}),
  },
  signIn: {
    method: 'POST',
    path: '/sign-in',
    summary: 'Returns a token for the Authorization header.',
    caller: 'anybody',
    bytesMax: 1000,
    body: v.object({ password }),
    response: v.object({ token: v.string() }),
  },
  signOut: {
    method: 'POST',
    path: '/sign-out',
    summary: 'Ends the session of the token.',
    caller: 'anybody',
    bytesMax: 0,
    response: v.object({}),
  },
})

export type ResolverStatus = Infer<typeof resolverStatus>
export type EditableSettings = Infer<typeof editableSettings>
export type Explanation = Infer<typeof explanation>
