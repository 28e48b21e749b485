// What an edge can do that earlier releases cannot. An edge announces the names of this table in its status, and
// client/edges/edge-features.ts requires them.
//
// Add a row when a command relies on something new in edges. Names are public, so they never change.

export const features = {
  'home-edge': { release: '0.9.0', phrase: 'home edges' },
  'private-rules': { release: '0.10.0', phrase: 'encrypted rule files' },
  'https-redirect': { release: '0.10.0', phrase: 'the field allowHttp of _proxy.json' },
  'trusted-edges': { release: '0.10.0', phrase: 'lists of trusted edges' },
} as const satisfies Record<string, FeatureRow>

interface FeatureRow {
  /** First release with the feature. */
  readonly release: `${number}.${number}.${number}`
  /** Noun phrase that completes "release 0.8.0, which lacks …". */
  readonly phrase: string
}

export type Feature = keyof typeof features

/** Features of every supported edge. Commands of earlier releases still ask for them. */
const commonFeatures = [
  'private-code',
  'proxy-file',
  'private-services',
  'deploy-key-scopes',
  'redis-revocation',
  'record-changes',
  'site-size-limit',
  'teams',
  'copy-hand-over',
  'notifications',
  'application-terms',
  'service-orders',
  'rules',
  'tunnel-origins',
  'origin-buffer',
  'required-keys',
  'object-metadata',
  'restore-points',
  'request-log',
  'large-values',
  'deployment-migrations',
  'sign-in-test',
  'content-rights',
  'health-checks',
  'added-domains',
  'shared-name-servers',
  'removable-implied-records',
  'single-family-aliases',
  'partial-zone-reads',
  'query-statistics',
  'request-export',
  'conditional-notes',
  'query-rules',
  'bans',
  'origin-concurrency',
  'devices',
  'partners',
  'domain-invitations',
  'restored-domains',
  'team-zone-keys',
  'zone-hand-over',
  'certificates-first',
  'plain-rules',
  'origin-options',
  'store-check',
]

export const announcedFeatures = [...commonFeatures, ...Object.keys(features)]

/** The previous release. No older one can share a network with this release, or run on its data. */
export const oldestPeerRelease = '0.8.0'

export const isOutdated = (version: string): boolean => isBefore(version, oldestPeerRelease)

/** The part of an edge's status that says what the edge can do. */
export interface Announcement {
  readonly version: string
  readonly features?: readonly string[] | undefined
}

export function hasFeature(edge: Announcement, feature: Feature): boolean {
  return edge.features?.includes(feature) ?? false
}

/** Returns a text such as `release 0.8.0`. Release 0.2.0 reports the version 0.1.0. */
export function releaseText({ version }: Announcement): string {
  return isBefore(version, '0.3.0') ? 'release 0.2.0 or earlier' : `release ${numbersOf(version).join('.')}`
}

/** A version that is not three numbers comes before every release. */
function isBefore(version: string, release: string): boolean {
  const other = numbersOf(release)
  const differences = numbersOf(version).map((number, i) => number - other[i]!)
  return (differences.find(difference => difference !== 0) ?? 0) < 0
}

function numbersOf(version: string): number[] {
  return /^(\d{1,6})\.(\d{1,6})\.(\d{1,6})/.exec(version)?.slice(1).map(Number) ?? [0, 0, 0]
}
