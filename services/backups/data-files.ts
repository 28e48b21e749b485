// Every file of a data folder, by what its damage means (docs/design/operation.md) and whether a backup contains it. A
// file in no list is irreplaceable, and fails a test.
//
// A path stands for all files below it, unless a longer path is listed. `*` stands for any part of one name.

import { posix } from 'node:path'
import type { FileClass } from '../../base/io/damaged-files.ts'

/** Files that only a backup or another edge can bring back. */
const irreplaceable = [
  // Keys and settings
  'identity.pem',
  'operator.json',
  'operator.passphrase',
  'contracts.json',
  'network.json',
  'edge.json',
  'kept-defaults.json',
  'own.deny',
  'restored',
  'withdrawn',
  'authority',
  'gateway/authority',
  'backup-schedule.json',
  'discovery.json',
  // Data of the network and its sites
  'chain/blocks*',
  'blocks/shards',
  'statements',
  'domains',
  'values.sqlite',
  'stores.sqlite',
  'hosting/volumes/*/vote.json',
  'payments.sqlite',
  'evidence',
  'damage',
  // The copy from before an upgrade needs these, which migrations/ converts
  'kept-versions.json',
  'pins.json',
  'private-services.json',
  'values',
]

/** Irreplaceable files with a second copy beside them. No other edge has them, or damage is reported through them. */
const mirrored = [
  'chain/role.json',
  'tenures.json',
  'followed-roots.json',
  'former-homes.json',
  'srp-names.json',
  'statements/notifications.json',
  'statements/activity.json',
  // Its loss closes all sites
  'statements/rules.json',
  'statements/trust.json',
  'inherited-trust.json',
  'hosting/applications.json',
  'hosting/claims.json',
]

/** Rebuildable files that a backup contains, so that a restored edge serves at once. */
const rebuildable = [
  'chosen-addresses.json',
  'epoch.json',
  'format.json',
  // The copy from before an upgrade needs these, which migrations/ converts
  'earlier-release.json',
  'peer-features.json',
  'newer-rules.json',
  'device-previews.json',
  'certificates',
  'gateway/certificates',
  // From the chain
  'registry.bin',
  'changes.bin',
  'proved-names.json',
  'renewals.json',
  'missed-events.json',
  'teams.json',
  'access-rules.json',
  'checkpoint',
  'ens',
  'gateway/ens',
  'following',
  'transactions',
  'versions.json',
  'live-history.json',
  // From names, statements and stores
  'sites.json',
  'previews.json',
  'advertisements.json',
  'objects',
  'zones',
  'zones.json',
  // From DNS, downloads and settings
  'domains.json',
  'aliases.json',
  'edge-addresses.json',
  'deny-lists',
  'hosting/offer.json',
  // From the owners, who send their copies again
  'partner-zones.json',
  'partner-sites.json',
  // Waiting times and statistics, which begin again
  'clock.json',
  'health.json',
  'former-values.json',
  'former-objects.json',
  'hosting/exits.json',
  'hosting/volumes/*/unused',
  'statements/problems.json',
  'usage.sqlite',
  'traffic.sqlite',
  'queries.sqlite',
]

/**
 * Files whose deletion is damage (deleted-files.ts). The other irreplaceable ones may be deleted by an operator or by
 * an earlier release, or are named by a setting, so that the edge does not start without them.
 */
const inventoried = [
  ...mirrored,
  'identity.pem',
  'operator.json',
  'contracts.json',
  'network.json',
  'own.deny',
  'discovery.json',
  'authority/local-authority.key',
  'gateway/authority/local-authority.key',
  'chain/blocks',
  'blocks/shards',
  'statements/*.json',
  'domains/*.json',
  'domains/secrets/*.sealed',
  'values.sqlite',
  'stores.sqlite',
  'payments.sqlite',
]

const backedUp = [...irreplaceable, ...mirrored, ...rebuildable]

/** Files that a partner gets only in the daily backup. The rest of a backup is the state (docs/design/backups.md). */
const daily = [
  // Files of sites, databases, and the lists that belong to them
  'blocks',
  '*.sqlite',
  'values',
  'objects',
  'former-values.json',
  'former-objects.json',
  'hosting/volumes',
  // Large copies of what others have
  'deny-lists',
  'partner-zones.json',
  'partner-sites.json',
  // These change while nobody changes anything
  'clock.json',
  'health.json',
]

/** Files of the state that an idle edge rewrites. They are sent only with the next change. */
export const incidentalFiles = [
  'domains.json',
  'aliases.json',
  'edge-addresses.json',
  'backup-schedule.json',
  'statements/problems.json',
]

/** Rebuildable files that a backup leaves out. */
const leftOut = [
  'lock',
  'local-secret',
  'last-settings.json',
  'admin-address',
  'edge.log',
  'countries',
  'requests.sqlite',
  'visitor-key.json',
  'lost+found',
  'scrubbed',
  'cut-off-work.json',
  'verdicts.json',
  'recent-failures',
  'round-trips.json',
  'allowance.json',
  'page-notices.json',
  'databases',
  'records',
  'registry.bin.part',
  'chain/state.sqlite',
  'chain/from-backup',
  'backup-destinations.json',
  // Their owners send new ones. Mutual partners would otherwise nest their backups
  'partner-backups',
  // A backup may be made without content, and its manifest says so
  'damage/inventory/blocks+shards.seen',
  'blocks/half',
  'blocks/verified',
  'blocks/flushed',
  'blocks/keep-all',
  'gateway/ipfs',
  'values.imported',
  // Includes the data from before an upgrade (cli/commands/upgrade/upgrade-note.ts)
  '.backup-*',
  '.restore',
  // Temporary bodies, and the saved cache (docs/design/origins.md)
  'inxt-response-*',
  // Images come from the blocks of their sites, and a container begins with an empty layer
  'hosting/lock',
  'hosting/runtime.lock',
  'hosting/store',
  'hosting/layers',
  'hosting/pods',
  'hosting/imports',
  'hosting/images-*',
  'hosting/sockets',
  'hosting/archives',
  'hosting/containers.conf',
  'hosting/.*',
  // A backup has a snapshot in place of each disk (features/containers/service/privileged/volume-backup.ts)
  'hosting/volumes/*/*',
]

/** Files being written or found damaged, and SQLite's side files: a database is copied together with its log. */
const temporary = /\.((half|damaged)(-wal)?|broken|sqlite-(wal|shm|pause|suspect))$/

const sourceOf = (path: string): string => path.replaceAll(/[.+]/g, '\\$&').replaceAll('*', '[^/]*')

const rules = [backedUp, leftOut]
  .flatMap(list => list.map(path => ({ path, isBackedUp: list === backedUp })))
  .sort((a, b) => b.path.length - a.path.length)
  .map(({ path, isBackedUp }) => ({
    path,
    pattern: new RegExp(`^${sourceOf(path)}(/|(\\.mirror)?$)`),
    isBackedUp,
  }))

/** Takes a path relative to the data folder. Returns undefined if it is in neither list. */
export function isBackedUp(path: string): boolean | undefined {
  return temporary.test(path) ? false : rules.find(({ pattern }) => pattern.test(path))?.isBackedUp
}

const dailyPattern = new RegExp(`^(damage/inventory/)?(${daily.map(sourceOf).join('|')})(/|(\\.seen)?$)`)
const leftOutPattern = new RegExp(`^(${leftOut.map(sourceOf).join('|')})(/|(\\.mirror)?$)`)

/** Whether a file, or some of a folder, belongs to the state. The entry of a file in the inventory goes with it. */
export const isState = (path: string): boolean =>
  !dailyPattern.test(path) && !leftOutPattern.test(path) && !temporary.test(path)

export const inventoriedFolders = [...new Set(inventoried.map(path => posix.dirname(path)))]
const inventoriedPattern = new RegExp(`^(${inventoried.map(sourceOf).join('|')})$`)

/** A name with `+` has no entry, because that character stands for a slash there. */
export const isInventoried = (file: string): boolean => inventoriedPattern.test(file) && !file.includes('+')

export function classOfFile(file: string): FileClass {
  const path = rules.find(({ pattern }) => pattern.test(file))?.path
  if (path === undefined || irreplaceable.includes(path)) return 'irreplaceable'
  return mirrored.includes(path) ? 'mirrored' : 'rebuildable'
}

/** Whether an edge writes a file or folder with this name directly in its data folder. */
export function isEdgeFile(name: string): boolean {
  const plain = name
    .replace(/\.sqlite-\w+$/, '.sqlite')
    .replace(/(\.\d+)?\.(half|broken|damaged)(-wal)?$/, '')
  return (
    name !== 'lost+found' &&
    (isBackedUp(plain) !== undefined || [...backedUp, ...leftOut].some(path => path.startsWith(`${name}/`)))
  )
}
