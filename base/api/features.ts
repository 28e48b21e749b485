// What an edge can do that earlier releases cannot. An edge announces the names of this table in its status, and
// client/edge-features.ts requires them.
//
// Add a row when a command relies on something new in edges. Names are public, so they never change.

export const features = {
  'private-code': { release: '0.3.0', phrase: 'encrypted code' },
  'proxy-file': { release: '0.3.0', phrase: 'support for _proxy.json' },
  'private-services': { release: '0.3.0', phrase: 'private services' },
  'deploy-key-scopes': { release: '0.3.0', phrase: 'scopes of deploy keys' },
  'redis-revocation': { release: '0.3.0', phrase: 'revocation of Redis passwords' },
  'record-changes': { release: '0.3.0', phrase: 'changes of single DNS records' },
  'site-size-limit': { release: '0.3.0', phrase: 'a stated limit for the size of sites' },
  teams: { release: '0.4.0', phrase: 'teams' },
  'copy-hand-over': { release: '0.4.0', phrase: 'the hand-over of copies' },
  notifications: { release: '0.4.0', phrase: 'notifications' },
  'application-terms': { release: '0.4.0', phrase: 'support for most settings of Compose services' },
  'service-orders': { release: '0.4.0', phrase: 'commands to start and stop services' },
  rules: { release: '0.5.0', phrase: 'rules' },
  'tunnel-origins': { release: '0.5.0', phrase: 'tunnels as origins' },
  'origin-buffer': { release: '0.5.0', phrase: '"buffer" in _proxy.json' },
  'required-keys': { release: '0.5.0', phrase: 'required keys' },
  'object-metadata': { release: '0.5.0', phrase: 'metadata of objects' },
  'restore-points': { release: '0.5.0', phrase: 'restore points' },
  'request-log': { release: '0.5.0', phrase: 'a log of past requests' },
  'large-values': { release: '0.5.0', phrase: 'values above 1 MiB' },
  'deployment-migrations': { release: '0.6.0', phrase: 'protection against repeated migrations' },
  'sign-in-test': { release: '0.6.0', phrase: 'the test of sign-in services' },
  'content-rights': { release: '0.6.0', phrase: 'rights to content' },
  'health-checks': { release: '0.6.0', phrase: 'the states and options of health checks' },
  'added-domains': { release: '0.6.0', phrase: 'domains without a site or a token' },
  'shared-name-servers': { release: '0.6.0', phrase: 'name servers below the suffix' },
  'removable-implied-records': { release: '0.6.0', phrase: 'the removal of implied records' },
  'single-family-aliases': { release: '0.6.0', phrase: 'ALIAS records for IPv4 or IPv6 alone' },
  'partial-zone-reads': { release: '0.6.0', phrase: 'reads of a part of a zone' },
  'query-statistics': { release: '0.6.0', phrase: 'statistics of DNS queries' },
  'request-export': { release: '0.6.0', phrase: 'the export of the request log' },
  'conditional-notes': { release: '0.6.0', phrase: 'conditional changes of the kept versions' },
  'query-rules': { release: '0.6.0', phrase: 'conditions on the query' },
  bans: { release: '0.6.0', phrase: 'bans' },
  'origin-concurrency': { release: '0.6.0', phrase: '"concurrency" in _proxy.json' },
  devices: { release: '0.6.0', phrase: 'devices of members' },
  partners: { release: '0.6.0', phrase: 'partners' },
  'domain-invitations': { release: '0.7.0', phrase: 'invitations and viewers for single domains' },
  'restored-domains': { release: '0.7.0', phrase: "the undo of a colleague's release" },
  'team-zone-keys': { release: '0.7.0', phrase: 'DNSSEC keys that the team keeps' },
  'zone-hand-over': { release: '0.7.0', phrase: 'the hand-over of zones' },
  'certificates-first': { release: '0.7.0', phrase: 'certificates before a host becomes a site' },
} as const satisfies Record<string, FeatureRow>

interface FeatureRow {
  /** First release with the feature. */
  readonly release: `${number}.${number}.${number}`
  /** Noun phrase that completes "release 0.4.0, which lacks …". */
  readonly phrase: string
}

export type Feature = keyof typeof features

/** The oldest release whose edges can be in one network with this one. */
export const oldestPeerRelease = '0.4.0'

/** The part of an edge's status that says what the edge can do. */
export interface Announcement {
  readonly version: string
  readonly features?: readonly string[] | undefined
}

/** Edges up to release 0.5.0 announce no list, so their version decides. */
export function hasFeature(edge: Announcement, feature: Feature): boolean {
  return edge.features?.includes(feature) ?? !isBefore(edge.version, features[feature].release)
}

/** Returns a text such as `release 0.4.0`. Release 0.2.0 reports the version 0.1.0. */
export function releaseText({ version }: Announcement): string {
  return isBefore(version, '0.3.0') ? 'release 0.2.0 or earlier' : `release ${numbersOf(version).join('.')}`
}

/** A version that is not three numbers comes before every release. */
export function isBefore(version: string, release: string): boolean {
  const other = numbersOf(release)
  const differences = numbersOf(version).map((number, i) => number - other[i]!)
  return (differences.find(difference => difference !== 0) ?? 0) < 0
}

function numbersOf(version: string): number[] {
  return /^(\d{1,6})\.(\d{1,6})\.(\d{1,6})/.exec(version)?.slice(1).map(Number) ?? [0, 0, 0]
}
