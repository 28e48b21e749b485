// A backup in a temporary folder, from which single things are read. No edge starts, and nothing uses the network.

import { existsSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { DamagedFiles } from '../../base/io/damaged-files.ts'
import { readBytes } from '../../base/io/file.ts'
import { readSettings } from '../../config/io/read-settings.ts'
import { blockBytesMax } from '../../content/dag/block.ts'
import { formatCid, inlineBytes, verifies } from '../../content/dag/cid.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { blockPathOf } from '../../content/io/block-files.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { readAddresses } from '../../registry-contract/io/deployment/read-contract-addresses.ts'
import type { Registry } from '../../registry-contract/names/registry.ts'
import { classOfFile } from '../../services/backups/data-files.ts'
import { isStream, type Manifest, readArchive } from '../../services/backups/io/archive.ts'
import { openScratchFolder, type ScratchFolder } from '../../services/backups/io/scratch-folder.ts'
import { openTenures } from '../../services/io/tenure-file.ts'
import { openSqliteLogs, type SqliteLogs } from '../../services/key-value/io/sqlite-logs.ts'
import { isComplete, type StoreLog } from '../../services/key-value/store-log.ts'
import { isSpaceOf, labelOfSpace, spaceOf } from '../../services/key-value/value-spaces.ts'
import { readSavedNames } from '../../services/recovery/io/saved-names.ts'
import { labelOfTenure, type Tenures } from '../../services/tenures.ts'

export interface UnpackedBackup {
  readonly manifest: Manifest
  readonly scratch: ScratchFolder
  /** Releases what readers open, before the scratch folder is deleted. */
  readonly stack: AsyncDisposableStack
  readonly data: string
  readonly addresses: Addresses
  readonly registry: Registry
  readonly tenures: Tenures
  /** Fault content/missing. */
  readonly get: GetBlock
  /** Returns the complete stores of the present owners, by site. */
  stores(kind: 'databases' | 'objects'): Promise<Map<string, StoreLog>>
}

/** A site, database, bucket, volume or zone in a backup. */
export interface SavedItem {
  readonly name: string
  /** Writes a new file or folder. */
  extract(path: string): Promise<Extracted>
}

export interface Extracted {
  /** Paths or keys whose content the backup lacks. */
  readonly lost?: readonly string[]
  /** Returns the args of the command that restores the item. */
  command(path: string): string[]
}

const isBlock = (name: string): boolean => name.startsWith('data/blocks/')

/** Blocks are unpacked at their first use. Those of a stream are unpacked at once, and only if it `mayNeedBlocks`. */
export async function unpackBackup(
  file: string,
  mayNeedBlocks: boolean,
  stack: AsyncDisposableStack,
  volumesOfSite?: string,
): Promise<UnpackedBackup> {
  const scratch = stack.use(await openScratchFolder())
  const unpack = (isWanted: (name: string) => boolean): Promise<Manifest> =>
    readArchive(
      file,
      scratch.path,
      async (name, bytes) => isWanted(name) && scratch.requireRoom(bytes).then(() => true),
    )
  const hasBlocks = mayNeedBlocks && (await isStream(file))
  const isOtherVolume = (name: string): boolean =>
    name.startsWith('volumes/') && labelOfTenure(name.split('/')[1]!) !== volumesOfSite
  const manifest = await unpack(name => (isBlock(name) ? hasBlocks : !isOtherVolume(name)))
  const data = join(scratch.path, 'data')
  const addresses = await addressesIn(scratch.path, manifest)
  const { registry, team } = await readSavedNames(data, addresses)
  // At time 0, no name has expired.
  const nameOf = (label: string) => registry.lookup(label, 0)
  const log = { info() {}, warn() {}, error() {} }
  const damage = new DamagedFiles(data, log, classOfFile).refresh()
  const tenures = await openTenures(
    { folder: data, log, damage },
    label => nameOf(label)?.owner,
    team && (label => team.successionOf(nameOf(label)?.node ?? '')),
  )
  if (damage.has('tenures.json')) throwDamaged('tenures.json')
  let blocks: Promise<unknown> | undefined
  let logs: SqliteLogs | undefined
  return {
    manifest,
    scratch,
    stack,
    data,
    addresses,
    registry,
    tenures,
    async get(cid) {
      if (!hasBlocks) await (blocks ??= unpack(isBlock))
      const bytes =
        inlineBytes(cid) ??
        (await readBytes(blockPathOf(join(data, 'blocks'), formatCid(cid)), blockBytesMax))
      if (bytes !== undefined && verifies(cid, bytes)) return bytes
      throw notInBackup(manifest, `the backup lacks block ${formatCid(cid)}`)
    },
    async stores(kind) {
      const all = (logs ??= stack.adopt(await openSqliteLogs(savedFile(data, 'stores.sqlite')), one =>
        one.close(),
      ))
      const sites = all
        .spaces()
        .filter(space => isSpaceOf(kind, space))
        .map(labelOfSpace)
      const stores = sites.map(site => [site, all.of(spaceOf(tenures.keyOf(site), kind))] as const)
      // A copy that does not vote is still catching up.
      return new Map(stores.filter(([, log]) => log.state?.isVoter && isComplete(log)))
    },
  }
}

export function notInBackup({ without }: Manifest, what: string): Fault {
  return new Fault('content/missing', what, {
    meaning:
      without.length > 0
        ? `It does not contain ${without.join('; nor ')}.`
        : 'The server had none at that time.',
    hint: '`inxt edge contents FILE` lists what a backup contains. Try one from another day or server.',
  })
}

/** Returns the options that open an SQLite file of the backup. */
export const savedFile = (data: string, name: string) => ({
  path: join(data, name),
  bytesMax: 2 ** 42,
  onBroken: () => throwDamaged(name),
})

function throwDamaged(name: string): never {
  throw new Fault('state/broken', `${name} in the backup is damaged`, { hint: 'Use an earlier backup.' })
}

async function addressesIn(folder: string, { data, workingFolder }: Manifest): Promise<Addresses> {
  const { settings } = await readSettings({ config: join(folder, 'edge.json'), mayBeOld: true, set: [] })
  const outside = join(folder, 'files', 'chain.addresses')
  const inside = join('/', relative(data, resolve(workingFolder, settings['chain.addresses'])))
  const addresses = await readAddresses(existsSync(outside) ? outside : join(folder, 'data', inside))
  if (addresses === undefined) throw new Fault('state/broken', 'the backup does not name its network')
  return addresses
}
