// The state of the local resolver, and the routes for its cache and its way to other servers.

import * as v from 'valibot'
import { defineRoutes, numberParameter } from '../../base/api/route.ts'
import { about, type Infer } from '../../base/schema.ts'
import { statistics } from './history.ts'
import { listStates } from './lists.ts'
import { ruleStatus } from './rules.ts'
import { bytesMax, editableSettings } from './settings.ts'

const texts = v.array(v.string())

const logIn = about(
  v.nullable(v.object({ servers: texts, until: v.number() })),
  'The servers of the local network answer until this time, for its log-in page.',
)

const provedName = v.object({
  name: v.string(),
  isRegistered: v.boolean(),
  isProved: about(
    v.optional(v.boolean()),
    'False in a private network, and for a site that follows a source.',
  ),
  block: about(v.number(), 'The block whose state has the name.'),
  source: v.string(),
  provedAt: v.number(),
  edge: v.nullable(v.object({ address: v.string(), rttMs: v.nullable(v.number()) })),
})

const forwarderReports = v.array(
  v.object({
    forwarder: about(v.string(), 'As it is configured. Empty for the root servers.'),
    domain: about(v.string(), 'The domain that it answers for. Empty for all names.'),
    isFallback: v.boolean(),
    problem: about(v.nullable(v.string()), 'Why it fails, such as "refuses the connection".'),
    ms: about(v.nullable(v.number()), 'The time of its last answer.'),
  }),
)

const resolverStatus = v.object({
  addresses: texts,
  startedAt: v.number(),
  statistics,
  cache: v.object({ entries: v.number(), bytes: v.number() }),
  upstreams: about(
    v.array(v.object({ server: v.string(), ms: v.nullable(v.number()), failures: v.number() })),
    'The servers that were queried last. `ms` is null for a server that has never answered.',
  ),
  forwarders: forwarderReports,
  lists: listStates,
  logIn,
  problem: about(v.nullable(v.string()), 'The reason why names cannot be looked up now.'),
  clientProblems: about(
    texts,
    'Clients and local records without effect, and the clients that were refused or limited in the last hour.',
  ),
  route: v.object({
    kind: about(v.string(), '`recursion`, `forwarder`, `fallback`, `router`, `unvalidated` or `none`.'),
    text: about(v.string(), 'How names are resolved, and why.'),
    offersLogIn: v.boolean(),
    localDomains: v.array(v.object({ domain: v.string(), servers: texts })),
  }),
  ...ruleStatus.entries,
  configuration: v.object({
    file: v.string(),
    problem: about(v.nullable(v.string()), 'The reason why the file is not in effect.'),
    addressProblems: about(texts, 'Why addresses of the settings are left out until they work.'),
    isPending: about(v.optional(v.boolean()), 'The file has changed, and is read when it is complete.'),
    digest: about(v.string(), 'A hash of the settings of the file that are in effect.'),
    queryLog: v.string(),
    isLogFixed: about(v.boolean(), 'An option sets the level of the log, so the file cannot.'),
  }),
  access: v.object({ isAdmitted: v.boolean(), hasPassword: v.boolean() }),
  network: v.nullable(
    v.object({
      suffix: v.string(),
      names: v.array(provedName),
      edges: v.array(v.object({ address: v.string(), rttMs: v.nullable(v.number()), isLiar: v.boolean() })),
    }),
  ),
})

export const statusRoutes = defineRoutes({
  status: {
    method: 'GET',
    path: '/status',
    summary: 'Returns the state of the resolver.',
    caller: 'anybody',
    response: resolverStatus,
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
  testForwarders: {
    method: 'POST',
    path: '/forwarders/test',
    summary: 'Tests lines of the setting `forward`, without applying them.',
    caller: 'anybody',
    bytesMax,
    body: v.pick(editableSettings, ['forward']),
    response: v.object({ forwarders: forwarderReports }),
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
})

export type ResolverStatus = Infer<typeof resolverStatus>
