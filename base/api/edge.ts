// The routes at which an edge tells what it knows of itself and of the network.

import * as v from 'valibot'
import { about, hex, type Infer, nonNegative, wholeNumber } from '../schema.ts'
import { defineRoutes, type ResponseOf } from './route.ts'

/** Replaces `/inxt` at the host of a site, for the routes that pages may call (edge/pipeline/public-routes.ts). */
export const publicPath = '/.well-known/inxt'

/** The path of `edgeApi.probe` at the host of a site. Its requests do not count as the site's traffic. */
export const probePath = `${publicPath}/probe`
export const probePaddingBytes = 32 * 1024
/** Header field with a random number, which the response repeats. */
export const probeField = 'x-inxt-probe'

const texts = v.array(v.string())
const roundTrip = v.nullable(v.number())

const overlayStatus = v.object({
  members: about(
    v.array(
      v.object({
        peer: v.string(),
        host: v.string(),
        standing: v.string(),
        isRouted: about(
          v.boolean(),
          'Whether the member is used for routing: it is alive and does not flap.',
        ),
        rttMs: about(
          v.object({ predicted: roundTrip, measured: roundTrip }),
          'The round trip from this edge.',
        ),
      }),
    ),
    'This edge is the first entry.',
  ),
  stretch: about(
    v.number(),
    'The edge multiplies its timeouts by this while its health is in doubt. 1 is healthy.',
  ),
  coordinate: v.object({
    error: about(v.number(), 'The median relative error. It is 1 before the first update.'),
    cluster: v.string(),
    refused: about(
      v.object({ malformed: v.number(), stale: v.number(), rtt: v.number() }),
      'Rejected coordinates and round trips, by reason.',
    ),
  }),
  grid: v.object({
    path: v.string(),
    references: about(
      v.array(v.number()),
      'The number of known peers on the other side of each bit of the path.',
    ),
    replicas: v.number(),
    records: v.object({ records: v.number(), bytes: v.number(), bytesMax: v.number() }),
    copies: about(v.number(), 'The number of cached keys of other partitions.'),
    shunned: about(v.number(), 'The number of peers that are banned because they sent invalid records.'),
  }),
})

export const problemKinds = [
  'clock',
  'disk',
  'twin',
  'changes',
  'split',
  'stale',
  'endpoint',
  'stalled',
  'edge',
  'space',
  'limit',
  'certificate',
  'account',
  'signature',
  'credential',
  'delegation',
  'backup',
  'sandbox',
  'errors',
  'application',
  'origin',
  'record',
  'service',
  'webhook',
  'damage',
  'repaired',
  'probes',
  'pages',
  'slow',
  'ipv6',
  'file',
  'partner',
  'engine',
  'jump',
  'renewal',
  'traffic',
  'route',
  'link',
] as const
export type ProblemKind = (typeof problemKinds)[number]

export const edgeProblem = v.object({
  kind: about(v.string(), 'The page on monitoring lists the kinds, such as `clock` or `disk`.'),
  what: v.string(),
  hint: v.string(),
  isFailing: about(v.boolean(), 'Visits or changes fail now. Otherwise, the problem will need attention.'),
  subjects: about(v.optional(texts), 'Up to 50 of the sites, hosts, domains or edges that have it.'),
})
export type EdgeProblem = Infer<typeof edgeProblem>

export const isFailing = (one: EdgeProblem): boolean => one.isFailing

const selfTestResult = v.object({ works: v.boolean(), what: v.string(), hint: v.optional(v.string()) })
const functionsSelfTest = v.object({
  ...selfTestResult.entries,
  isUnavailable: about(
    v.optional(v.boolean()),
    'Set if the edge runs no functions, not even without a sandbox.',
  ),
})
export type SelfTestResult = Infer<typeof functionsSelfTest>

const ends = v.array(v.object({ name: v.string(), endsAt: v.number() }))

const namesFrom = about(
  v.optional(v.string()),
  'Set while the endpoints of the edge lag: `records` of the P-Grid with attested headers, or only its `disk`.',
)

const edgeLocation = v.object({
  place: about(
    v.optional(v.object({ latitude: v.number(), longitude: v.number(), radiusKm: v.number() })),
    'Absent if neither the settings nor the country database give one.',
  ),
  isStated: about(v.boolean(), 'The place comes from `edge.location` or `edge.country`.'),
  isContradicted: about(
    v.boolean(),
    'The round trips to edges or visitors do not fit the place, so it is not used.',
  ),
  sharedCountry: about(
    v.optional(v.pipe(v.string(), v.regex(/^[A-Z]{2}$/))),
    'A distant edge is in this country too, and the database cannot tell their visitors apart.',
  ),
  lacksIpv6: about(v.boolean(), 'Only distant edges have an IPv6 address.'),
})

export type EdgeLocation = Infer<typeof edgeLocation>

const countryDatabase = v.object({
  name: v.string(),
  builtAt: v.pipe(wholeNumber, v.maxValue(8.64e15)),
  isOld: about(v.boolean(), 'The database is older than half a year.'),
  isUsedByRules: about(v.boolean(), 'A rule has asked for a country in the last week, and since the start.'),
  error: about(v.optional(v.string()), 'Why the last download failed.'),
})
export type CountryDatabase = Infer<typeof countryDatabase>

export const hasOutdatedPartner = about(
  v.optional(v.boolean()),
  'A partner is unreachable, refuses the state, or gets none because backups pause.',
)

const edgeStatus = v.object({
  peer: v.string(),
  address: v.string(),
  ipv6: about(v.string(), 'Empty if the edge has no IPv6 address.'),
  version: v.string(),
  commit: v.optional(v.string()),
  startedAt: v.number(),
  hasPartners: about(v.optional(v.boolean()), 'Another team keeps copies of sites of this network.'),
  hasOutdatedPartner,
  isWithheld: about(
    v.optional(v.boolean()),
    'Lists of sites, hosts and versions have only what the key of the caller may see.',
  ),
  redisPort: about(v.number(), '0 if the edge accepts no Redis clients.'),
  closedPorts: about(texts, 'Other edges cannot reach these ports, so DNS does not list this edge.'),
  isExcluded: about(v.boolean(), 'Other edges received wrong data, so DNS does not list this edge.'),
  problems: about(
    v.array(edgeProblem),
    'What is wrong, and what to do. In a private network, only the server itself gets names and paths.',
  ),
  chain: v.object({
    height: v.number(),
    rulesHeight: about(v.number(), 'Changes of scopes and Redis passwords up to this block are in effect.'),
    isOld: about(
      v.optional(v.boolean()),
      'The edge cannot apply the latest blocks of the chain, so DNS does not list it.',
    ),
    namesFrom,
    sequencer: about(v.optional(v.string()), 'The address of the sequencer of the built-in chain.'),
    obstacle: about(
      v.optional(v.object({ what: v.string(), hint: v.string() })),
      'Why this edge could not accept a change to the built-in chain at this moment.',
    ),
    healthy: v.boolean(),
    behindMs: about(
      v.nullable(v.number()),
      'The age of the chain data. It is null until the edge has caught up.',
    ),
    endpoints: v.array(v.object({ host: v.string(), state: v.string(), height: v.number() })),
  }),
  names: wholeNumber,
  sandbox: about(
    v.optional(v.object({ functions: functionsSelfTest, stores: selfTestResult })),
    'At startup, the edge tests the runtime of functions and the engine of stores in their sandboxes.',
  ),
  backup: about(
    v.nullish(v.object({ period: v.string(), succeededAt: v.optional(v.number()) })),
    'The schedule of backups, and the time of the last complete one. Null without a schedule.',
  ),
  countries: about(v.optional(countryDatabase), 'The database that gives visitors their countries.'),
  location: about(
    v.optional(edgeLocation),
    'The place of the edge. Absent if it makes no difference to DNS.',
  ),
  missingAddOns: about(v.array(v.string()), 'The edge runs without these native add-ons.'),
  linksAllSites: about(v.boolean(), 'Every site with content has a DNSLink record (`ipfs.dnslink`).'),
  expiringNames: about(
    v.optional(
      v.object({
        count: wholeNumber,
        soonest: v.array(
          v.object({ label: v.string(), expiresAt: v.pipe(wholeNumber, v.maxValue(8.64e15)) }),
        ),
      }),
    ),
    'Names with a site or a zone whose registration expires within 30 days. At most 50 are listed.',
  ),
  refused: about(
    v.array(
      v.object({
        block: v.number(),
        event: v.string(),
        refusal: v.string(),
        of: v.string(),
        why: v.string(),
      }),
    ),
    'The most recent rejected chain events, oldest first.',
  ),
  ...overlayStatus.entries,
  frames: about(
    v.object({ sentPerS: v.number(), receivedPerS: v.number() }),
    'The average over a few seconds.',
  ),
  serving: about(texts, 'The addresses of the edges currently in DNS answers.'),
  content: v.object({
    blocks: v.number(),
    bytes: v.number(),
    bytesMax: v.number(),
    pinnedBytes: about(v.number(), 'The part of `bytes` that cannot be evicted.'),
    siteBytesMax: v.number(),
    siteBlocksMax: about(v.number(), 'A site has one block for each file, folder and 256 KiB.'),
    deniedSites: about(v.number(), 'The number of sites that the deny list refuses.'),
    takesFreeNames: about(v.optional(v.boolean()), 'Always true. Release 0.10.0 demands it.'),
    siteFormat: about(v.number(), 'The newest format of site versions that the edge reads.'),
    holds: about(texts, 'The CIDs whose content is stored completely.'),
  }),
  domains: about(
    v.object({
      served: v.number(),
      problems: v.array(
        v.object({
          domain: v.string(),
          site: v.string(),
          what: v.string(),
          isUnloaded: about(v.optional(v.boolean()), 'Whether the edge lacks the memory for its records.'),
        }),
      ),
    }),
    'Custom domains, with a sample of the problems.',
  ),
  zoneSync: about(
    v.optional(v.object({ isRunning: v.boolean(), total: wholeNumber, missing: wholeNumber })),
    'The zones of domains that the edge fetches after its start. DNS does not list the edge meanwhile.',
  ),
  zones: about(
    v.object({ served: v.number(), problems: v.array(v.object({ site: v.string(), what: v.string() })) }),
    'The zones of owners, with a sample of the problems.',
  ),
  certificates: v.object({
    held: v.number(),
    letters: about(
      v.array(v.object({ host: v.string(), peer: v.string(), at: v.number() })),
      'The most recent transfers of a certificate and its key to another edge.',
    ),
    problems: about(
      v.array(v.object({ host: v.string(), what: v.string() })),
      'A sample of the hosts whose last order failed.',
    ),
  }),
  ends: about(
    v.optional(v.object({ certificates: ends, signatures: ends })),
    'The 50 certificates and the 50 signed zones that expire first. A private network hides them from others.',
  ),
  disk: about(
    v.optional(v.object({ bytes: v.number(), freeBytes: v.number() })),
    'The disk that holds the data folder.',
  ),
  memoryBytes: v.number(),
  counts: v.record(v.string(), v.number()),
})

const port = v.pipe(wholeNumber, v.maxValue(65_535))

const registeredEdge = v.object({
  peerKey: v.string(),
  owner: v.string(),
  operatorKey: about(v.optional(v.string()), 'The account that the server of the edge uses.'),
  addresses: about(v.array(v.pipe(v.string(), v.regex(/^[0-9a-f.:]{2,45}$/i))), 'IPv4 first, then IPv6.'),
  dnsPort: port,
  httpPort: port,
  httpsPort: port,
  overlayPort: port,
  isLapsed: about(
    v.optional(v.boolean()),
    'Set in an open network if the entry was not renewed for 28 days.',
  ),
})

const candidate = v.object({
  address: v.string(),
  peer: v.string(),
  isChosen: v.boolean(),
  reason: about(v.string(), 'Why the edge was chosen or left out, such as `nearest` or `overloaded`.'),
  isTried: about(v.optional(v.boolean()), 'Whether a few answers return the edge, so that it is measured.'),
  share: about(
    v.optional(v.number()),
    'The part of its usual answers that the edge gets for this site: 1 if healthy, 0 if DNS leaves it out.',
  ),
  rttMs: about(roundTrip, 'The round trip between client and edge.'),
  isMeasured: v.boolean(),
  isBehind: about(v.optional(v.boolean()), 'Whether the Ethereum endpoints of the edge fail or lag.'),
  load: about(v.nullable(v.number()), '1 if the edge is fully loaded.'),
  reputation: v.object({
    score: v.number(),
    excluded: v.boolean(),
    evidence: v.array(v.object({ kind: v.string(), count: v.number(), at: v.number() })),
  }),
})

export const edgeApi = defineRoutes({
  status: {
    method: 'GET',
    path: '/inxt/status',
    summary: 'Returns the state of the edge and its view of the network. It contains nothing about clients.',
    caller: 'page',
    response: edgeStatus,
  },
  probe: {
    method: 'GET',
    path: '/inxt/probe',
    summary: 'Reports what a visitor of a site would get. Other edges request it at the host of that site.',
    caller: 'anybody',
    isBelowSites: true,
    rate: { perS: 50, burst: 200 },
    query: v.object({
      site: about(v.optional(v.pipe(v.string(), v.maxLength(63))), 'The label of the site.'),
      padding: about(
        v.optional(v.string()),
        'With any value, the response has 32 KiB, to measure the speed.',
      ),
    }),
    response: v.object({
      state: about(v.string(), '`served`, `stale`, `unreadable`, `unpaid`, `denied`, `empty` or `unknown`.'),
      sequence: about(wholeNumber, 'The number of the change of the name that is served, or 0.'),
      padding: v.optional(v.string()),
    }),
  },
  edges: {
    method: 'GET',
    path: '/inxt/edges',
    summary: 'Lists up to 1,000 registered edges.',
    caller: 'page',
    response: v.object({ edges: v.array(registeredEdge) }),
  },
  why: {
    method: 'GET',
    path: '/inxt/why',
    summary: 'Explains which edges this edge lists in DNS answers for a site and a client.',
    caller: 'page',
    // An explanation costs about as much as twenty DNS answers.
    rate: { perS: 10, burst: 50 },
    query: v.object({
      name: v.pipe(v.string(), v.minLength(1), v.maxLength(255)),
      client: about(v.optional(v.string()), 'An IP address. The default is the address of the caller.'),
      country: about(v.optional(v.string()), 'Two capital letters, in place of `client`.'),
    }),
    response: v.object({
      name: v.string(),
      client: about(v.string(), 'The network that decides, such as 198.51.100.0/24, or the country.'),
      area: about(v.optional(v.string()), 'The country of the client, or a part of it such as `US 30,-120`.'),
      source: about(
        v.string(),
        'What locates the client: `map`, `measurements`, `geography` or `distance from this edge`.',
      ),
      namesFrom,
      failingPath: about(
        v.optional(v.string()),
        'A path of the site that fails at this edge and works at others.',
      ),
      addresses: about(texts, 'The addresses in the DNS answer.'),
      candidates: about(
        v.array(candidate),
        'The nearest edge is first, and edges that were left out are last.',
      ),
    }),
  },
  holders: {
    method: 'GET',
    path: '/inxt/holders/<cid>',
    summary: 'Lists the serving edges that store all of the content with this CID.',
    caller: 'page',
    response: v.object({
      holders: v.array(v.object({ peer: v.string(), address: v.string() })),
      isWithheld: about(v.optional(v.boolean()), 'The blocks of this version need credentials.'),
    }),
  },
  records: {
    method: 'GET',
    path: '/inxt/records',
    summary: 'Returns the valid records under a key of the P-Grid.',
    caller: 'anybody',
    needsKey: true,
    query: v.object({ key: v.optional(v.string(), '') }),
    response: v.object({
      records: v.array(
        v.object({
          publisher: v.string(),
          sequence: nonNegative,
          expiresAt: nonNegative,
          value: about(v.string(), 'The bytes in base64url.'),
        }),
      ),
    }),
  },
  domainClaims: {
    method: 'GET',
    path: '/inxt/domains/<domain>',
    summary: 'Lists up to 100 claims to a domain, each with its owner and site.',
    caller: 'anybody',
    needsKey: true,
    response: v.object({ claims: v.array(v.object({ owner: hex(20), label: v.string() })) }),
  },
  nameChanges: {
    method: 'GET',
    path: '/inxt/names/<label>/changes',
    summary: 'Lists up to 50 blocks of the chain in which a name changed, newest first.',
    caller: 'anybody',
    needsKey: true,
    response: v.object({ blocks: v.array(wholeNumber) }),
  },
  teams: {
    method: 'GET',
    path: '/inxt/accounts/<account>/teams',
    summary: 'Lists up to 50 teams of an open network that have named an account as a member or a key.',
    caller: 'anybody',
    needsKey: true,
    response: v.object({
      teams: v.array(hex(20)),
      changes: about(wholeNumber, 'How many changes of all teams the edge has read.'),
    }),
  },
  registry: {
    method: 'GET',
    path: '/inxt/registry',
    summary: 'Returns the registry as a file. A new edge starts from it, and checks it against the chain.',
    caller: 'anybody',
    needsKey: true,
    response: 'application/octet-stream',
  },
})

export type OverlayStatus = Infer<typeof overlayStatus>
export type EdgeStatus = Infer<typeof edgeStatus>
export type RegisteredEdge = Infer<typeof registeredEdge>
export type WhyResponse = ResponseOf<typeof edgeApi.why>
export type HoldersResponse = ResponseOf<typeof edgeApi.holders>
export type RecordsResponse = ResponseOf<typeof edgeApi.records>

/** A problem names at most this many subjects. */
export const problemSubjectsMax = 50
/** An edge lists at most this many entries of the registry. Each takes about 250 bytes of the response. */
export const listedEdgesMax = 1000
/** Limits on the claims to one domain, and on the changed blocks of one name, that an edge lists. */
export const listedClaimsMax = 100
export const listedChangesMax = 50
