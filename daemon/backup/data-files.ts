// Every file of a data folder, and whether a backup contains it. A file in neither list is backed up, and fails a test.
//
// A path stands for all files below it, unless a longer path is listed. `*` stands for any part of one name.

/** These files cannot be rebuilt, or only with the help of other edges, the chain or a certificate authority. */
const backedUp = [
  // Keys and settings
  'identity.pem',
  'operator.json',
  'operator.passphrase',
  'contracts.json',
  'network.json',
  'edge.json',
  'chosen-addresses.json',
  'format.json',
  'own.deny',
  'restored',
  'authority',
  'certificates',
  'backup-schedule.json',
  // The chain, and what lets an edge serve while the chain does not answer
  'chain/blocks*',
  'chain/role.json',
  'registry.bin',
  'changes.bin',
  'teams.json',
  'access-rules.json',
  'checkpoint',
  'ens',
  'following',
  'transactions',
  // Sites
  'blocks/shards',
  'sites.json',
  'versions.json',
  'live-history.json',
  'previews.json',
  'followed-roots.json',
  'advertisements.json',
  'statements',
  'tenures.json',
  'deny-lists',
  // Records
  'domains',
  'domains.json',
  'aliases.json',
  'zones',
  'zones.json',
  'srp-names.json',
  'discovery.json',
  // Secrets and stores
  'values.sqlite',
  'stores.sqlite',
  'former-homes.json',
  'former-values.json',
  'objects',
  'former-objects.json',
  // Applications
  'hosting/applications.json',
  'hosting/exits.json',
  'hosting/offer.json',
  'hosting/claims.json',
  'hosting/volumes/*/vote.json',
  'hosting/volumes/*/unused',
  // Usage and payments
  'usage.sqlite',
  'traffic.sqlite',
  'payments.sqlite',
  'evidence',
  'gateway/authority',
  'gateway/certificates',
  'gateway/ens',
  // Earlier releases wrote these, and the edge migrates them
  'kept-versions.json',
  'pins.json',
  'private-services.json',
  'values',
]

/** The edge makes these again by itself. */
const leftOut = [
  'lock',
  'edge.log',
  'lost+found',
  'scrubbed',
  'records',
  'registry.bin.part',
  'chain/state.sqlite',
  'chain/from-backup',
  'backup-destinations.json',
  'blocks/half',
  'blocks/verified',
  'blocks/flushed',
  'gateway/ipfs',
  'values.imported',
  '.backup-*',
  '.restore',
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
  // A backup has a snapshot in place of each disk (services/hosting/privileged/volume-backup.ts)
  'hosting/volumes/*/*',
]

/** A database is copied with its log. The others are being written, or were found to be damaged. */
const temporary = /\.(half|broken|damaged|sqlite-(wal|shm|pause))$/

const rules = [backedUp, leftOut]
  .flatMap(list => list.map(path => ({ path, isBackedUp: list === backedUp })))
  .sort((a, b) => b.path.length - a.path.length)
  .map(({ path, isBackedUp }) => ({
    pattern: new RegExp(`^${path.replaceAll(/[.+]/g, '\\$&').replaceAll('*', '[^/]*')}(/|$)`),
    isBackedUp,
  }))

/** `path` begins in the data folder. The result is undefined for a path in neither list. */
export function isBackedUp(path: string): boolean | undefined {
  return temporary.test(path) ? false : rules.find(({ pattern }) => pattern.test(path))?.isBackedUp
}

/** Whether an edge writes a file or folder with this name directly in its data folder. */
export function isEdgeFile(name: string): boolean {
  const plain = name.replace(/\.sqlite-\w+$/, '.sqlite').replace(/(\.\d+)?\.(half|broken|damaged)$/, '')
  return (
    name !== 'lost+found' &&
    (isBackedUp(plain) !== undefined || [...backedUp, ...leftOut].some(path => path.startsWith(`${name}/`)))
  )
}
