// The block store on a disk: one file for each block, named by its CID, in folders named by two characters of it.
//
//   <folder>/shards/zq/bafkrei…zqe     stored blocks; the folder is the second- and third-last character of the CID
//                                      (the last character with five random bits; kubo: next-to-last/2)
//   <folder>/half/                     blocks being written, which every start deletes
//   <folder>/verified                  the files whose hash need not be verified again (verified-files.ts)
//   <folder>/flushed                   older files have reached the disk (block-flusher.ts)
//
// A block is written to half/ and renamed, so a crash leaves a whole block or a file in half/. A power cut can also
// leave torn files, so a start hashes those that were not flushed. The index is in memory and rebuilt by listing the
// folders: 100,000 blocks take a second or two, and no second copy of the index needs repair. A block is hashed before
// it is stored, and again when it is read after its file has changed, because an edge that serves damaged blocks loses
// its reputation. An embedded database was rejected: lmdb doubles small values, classic-level rewrites large ones.

import { type Dirent, readFileSync, statSync } from 'node:fs'
import { mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { CID } from 'multiformats/cid'
import { sizeText } from '../../base/bytes.ts'
import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { makeFolder, unwritten } from '../../base/io/file.ts'
import type { Shell } from '../../base/io/shell.ts'
import { inSlice } from '../../base/io/yield.ts'
import type { Meter } from '../../base/meter.ts'
import {
  type Block,
  blockBytesMax,
  isVerified,
  recordVerdict,
  requireBlockSize,
  verifiedBlock,
} from '../dag/block.ts'
import { formatCid, isCanonicalCid, parseCid, verifies } from '../dag/cid.ts'
import type { BlockStore } from '../store/block-store.ts'
import { EvictionPolicy } from '../store/eviction.ts'
import { type BlockFiles, blockPathOf, shardOf } from './block-files.ts'
import { BlockFlusher } from './block-flusher.ts'
import { type BlockFile, BlockWriter } from './block-writer.ts'
import { spareBytes } from './disk-space.ts'
import { BlockFileReader } from './read-block-file.ts'
import { VerifiedChecksums } from './verified-checksums.ts'
import { readVerifiedList, VerifiedFiles, versionOf } from './verified-files.ts'

export type DiskStoreOptions = {
  readonly folder: string
  readonly bytesMax: number
  readonly meter: Meter
  /** Runs the program that flushes many blocks at once. */
  readonly shell?: Shell
  /** Returns the free bytes that the store may use. By default, the disk is measured. */
  readonly spareBytes?: () => Promise<number>
  /** Called for each damaged or missing file. Returns whether to keep it under another name. */
  readonly onDamaged?: (key: string, roots: readonly string[]) => boolean
  /** Receives the roots that pin a lost block: a damaged or missing file. */
  readonly onLost?: (roots: readonly string[]) => void
}

/** Allocation unit of common file systems. */
const grainBytes = 4096

export interface DiskStore extends BlockStore {
  /**
   * Writes down which files are verified, so that the next process need not hash them again. Throws `state/unwritten`.
   */
  saveVerified(): Promise<void>
  pinnedBy(cid: CID): readonly CID[]
  readonly unpinned: EvictionPolicy['unpinned']
  /** Both CIDs are canonical. */
  isPinnedBy(root: string, block: string): boolean
  /** What other threads need for `readBlockFiles`. */
  readonly files: BlockFiles
  /** Counts a read by another thread as a use. */
  touch(key: string): void
}

/** Lists the folder before it returns. Throws `config/unreadable` if the folder cannot be created or listed. */
export async function openDiskStore(options: DiskStoreOptions): Promise<DiskStore> {
  const eviction = new EvictionPolicy(options.bytesMax, grainBytes)
  const verified = new VerifiedFiles()
  const flusher = await BlockFlusher.open(options.folder, options.shell)
  const half = join(options.folder, 'half')
  try {
    await makeFolder(join(options.folder, 'shards'))
    // The folder itself stays, because a full disk has no space for a new one.
    await mkdir(half, { recursive: true })
    // The manifest of the saved cache is here too (edge/io/saved-cache/cache-folder.ts).
    for (const name of await readdir(half))
      if (name !== 'response-cache.json') await rm(join(half, name), { recursive: true, force: true })
    await restoreBlocks(options, { eviction, verified, flusher })
  } catch (cause) {
    if (isFault(cause)) throw cause
    throw new Fault('config/unreadable', `the block folder ${options.folder}: ${(cause as Error).message}`, {
      cause,
    })
  }
  // The last blocks of an earlier process may be in the kernel's memory only. A failure leaves them to the next flush.
  await flusher.flush().catch(withoutFault)
  return createStore(options, { eviction, verified, flusher })
}

type Parts = {
  readonly eviction: EvictionPolicy
  readonly verified: VerifiedFiles
  readonly flusher: BlockFlusher
}

type Erase = (key: string) => Promise<void>

function createStore(options: DiskStoreOptions, parts: Parts): DiskStore {
  const { eviction, verified, flusher } = parts
  const { folder, meter } = options
  /** Orders writes and deletions of one block. */
  const serialise = createKeyedMutex()
  const erase: Erase = key =>
    serialise(key, async () => {
      // The block was stored again meanwhile.
      if (eviction.has(key)) return
      verified.delete(key)
      // A file that cannot be deleted is no longer in the index. The next start finds it again.
      await rm(blockPathOf(folder, key), { force: true, recursive: true }).catch(() =>
        meter.count('store.deletions.failed'),
      )
    })
  const checksums = new VerifiedChecksums()
  const files = new BlockFileReader(verified, checksums)
  const put = createPut(options, { ...parts, erase })

  const read = async (key: string): Promise<Uint8Array | undefined> => {
    const bytes = await files.read(blockPathOf(folder, key), key)
    if (typeof bytes !== 'string') return bytes
    // It was evicted while it was being read.
    if (!eviction.has(key)) return undefined
    meter.count(bytes === 'lost' ? 'store.corrupt' : 'store.reads.failed')
    if (bytes === 'lost') await lose(key)
    return undefined
  }
  const lose = async (key: string): Promise<void> => {
    const roots = eviction.lose(key)
    const path = blockPathOf(folder, key)
    if (options.onDamaged?.(key, roots))
      await serialise(key, async () => {
        if (!eviction.has(key)) await rename(path, keptBlockPathOf(folder, key)).catch(() => {})
      })
    await erase(key)
    if (roots.length > 0) options.onLost?.(roots)
  }

  return {
    has: async cid => eviction.has(formatCid(cid)),
    sizeBytes: async cid => eviction.sizeBytes(formatCid(cid)),
    async get(cid) {
      const key = formatCid(cid)
      if (!eviction.has(key)) return undefined
      eviction.touch(key)
      return read(key)
    },
    getNow(key) {
      if (!eviction.has(key)) return undefined
      eviction.touch(key)
      return files.lendNow(blockPathOf(folder, key), key)
    },
    async check(cid) {
      const key = formatCid(cid)
      verified.delete(key)
      return eviction.has(key) ? (await read(key))?.length : undefined
    },
    file(cid) {
      const key = formatCid(cid)
      const version = verified.get(key)
      if (version === undefined || !eviction.has(key)) return undefined
      eviction.touch(key)
      return { path: blockPathOf(folder, key), version }
    },
    keys: () => eviction.keys(),
    put: (block, isCommon = false) => {
      const key = formatCid(block.cid)
      return serialise(key, () => put(block, key, isCommon))
    },
    flush: flusher.flush,
    async delete(cid) {
      const key = formatCid(cid)
      if (!eviction.remove(key)) return false
      await erase(key)
      return true
    },
    pin: (root, cid) => eviction.pin(formatCid(root), formatCid(cid)),
    pinStored: (root, blocks) => eviction.pinStored(formatCid(root), blocks),
    unpin: root => eviction.unpin(formatCid(root)),
    pinnedBy: cid => eviction.ownersOf(formatCid(cid)).map(root => parseCid(root)),
    unpinned: () => eviction.unpinned(),
    isPinnedBy: (root, block) => eviction.isPinnedBy(root, block),
    usage: () => eviction.usage(),
    saveVerified: () => verified.save(join(folder, 'verified')),
    files: { folder, verified: verified.memory, checksums: checksums.memory },
    touch: key => eviction.touch(key),
  }
}

/** Number and size of concurrent writes at which the writer thread starts. A few changed pages stay below it. */
const [threadWritesMin, threadBytesMin] = [16, 1024 * 1024]

/** Callers must serialise calls for one block. */
function createPut(
  options: DiskStoreOptions,
  { eviction, verified, flusher, erase }: Parts & { erase: Erase },
) {
  const writes = new Set<Promise<void>>()
  const adjustLimit = createDiskLimit(options, eviction)
  const thread = new BlockWriter()
  const running = { blocks: 0, bytes: 0 }
  const write = async (block: Block, key: string, victims: readonly string[], usesThread: boolean) => {
    const { bytes } = block
    const file = {
      draft: `${options.folder}/half/${key}`,
      path: blockPathOf(options.folder, key),
      bytes,
      expected: isVerified(block) ? undefined : key,
    }
    try {
      if (victims.length > 0) await Promise.all(victims.map(erase))
      await flusher.track(file.path, bytes.length, async () => {
        if (usesThread) recordVerdict(block, (await thread.write(file)) === 'written')
        else await writeWhole(file)
      })
    } catch (cause) {
      eviction.cancel(key)
      throw isFault(cause, 'content/mismatch') ? cause : unwritten(`a block in ${options.folder}`, cause)
    }
    // The thread reports hundreds of blocks at once.
    await inSlice()
    verified.addWritten(key, file.path, bytes.length)
    eviction.commit(key)
  }
  const store = async (block: Block, key: string, isCommon: boolean): Promise<void> => {
    const { cid, bytes } = block
    const isBusy = running.blocks >= threadWritesMin || running.bytes >= threadBytesMin
    const usesThread = isBusy || thread.isRunning
    if (!usesThread) verifiedBlock(cid, bytes)
    await adjustLimit(bytes.length)
    let victims = eviction.reserve(key, bytes.length)
    while (victims === undefined) {
      if (writes.size === 0) throw noSpace(options, eviction, bytes.length)
      // Blocks that are being written can be evicted afterwards.
      await Promise.race(writes)
      victims = eviction.reserve(key, bytes.length)
    }
    if (isCommon) eviction.markCommon(key)
    options.meter.count('store.evicted', victims.length)
    const written = write(block, key, victims, usesThread)
    const ended: Promise<void> = written.catch(() => {}).then(() => void writes.delete(ended))
    writes.add(ended)
    await written
    options.meter.count('store.put')
  }
  return async (block: Block, key: string, isCommon: boolean): Promise<void> => {
    if (eviction.has(key)) return eviction.touch(key)
    requireBlockSize(block)
    running.blocks++
    running.bytes += block.bytes.length
    try {
      await store(block, key, isCommon)
    } finally {
      running.blocks--
      running.bytes -= block.bytes.length
    }
  }
}

function noSpace(
  { folder, bytesMax, meter }: DiskStoreOptions,
  eviction: EvictionPolicy,
  sizeBytes: number,
): Fault {
  if (eviction.bytesMax >= bytesMax) {
    meter.count('store.full')
    return new Fault(
      'store/full',
      `the block store of ${sizeText(bytesMax)} has no space for ${sizeText(sizeBytes)} more`,
    )
  }
  return new Fault('store/full', `a block in ${folder} cannot be written: the disk has no space left`, {
    hint: 'Free some space on the disk.',
  })
}

/** Maximum bytes written between two checks of free disk space. */
const measuredBytesMax = 64 * 1024 * 1024

/** Lowers the limit of the store while the disk has less space than `bytesMax` allows. Call it before each write. */
function createDiskLimit(options: DiskStoreOptions, eviction: EvictionPolicy) {
  const measure = options.spareBytes ?? (() => spareBytes(options.folder))
  let uncheckedBytes = 0
  return async (sizeBytes: number): Promise<void> => {
    uncheckedBytes -= Math.max(sizeBytes, grainBytes)
    if (uncheckedBytes >= 0) return
    const spare = await measure()
    eviction.bytesMax = Math.min(options.bytesMax, Math.max(0, eviction.usage().bytes + spare))
    // Other programs use the disk as well: measure again when half of the space is used.
    uncheckedBytes = Math.min(measuredBytesMax, spare / 2)
  }
}

/** A block is written by one task at a time, so its draft in half/ is unique. */
async function writeWhole({ draft, path, bytes }: BlockFile): Promise<void> {
  try {
    await writeFile(draft, bytes)
    await mkdir(join(path, '..'), { recursive: true })
    await rename(draft, path)
  } catch (cause) {
    await rm(draft, { force: true }).catch(() => {})
    throw cause
  }
}

/** Adds the blocks of earlier runs, oldest first, so that eviction begins with the oldest. */
async function restoreBlocks(
  options: DiskStoreOptions,
  { eviction, verified, flusher }: Parts,
): Promise<void> {
  const list = await readVerifiedList(join(options.folder, 'verified'))
  const found: { key: string; sizeBytes: number; writtenAt: number; createdAt: number }[] = []
  for (const shard of await readdir(join(options.folder, 'shards'), { withFileTypes: true })) {
    if (!shard.isDirectory()) continue
    const path = join(options.folder, 'shards', shard.name)
    for (const file of await readdir(path, { withFileTypes: true })) {
      if (!isBlockName(file, shard.name)) continue
      // A call through the thread pool takes several times the CPU time. Other work runs between the folders.
      const stats = statSync(`${path}/${file.name}`)
      verified.restore(file.name, versionOf(stats), list)
      found.push({
        key: file.name,
        sizeBytes: stats.size,
        writtenAt: stats.mtimeMs,
        createdAt: stats.birthtimeMs,
      })
    }
  }
  found.sort((a, b) => a.writtenAt - b.writtenAt || (a.key < b.key ? -1 : 1))
  for (const { key, sizeBytes, writtenAt, createdAt } of found) {
    const path = blockPathOf(options.folder, key)
    const isUnflushed = flusher.mayBeTorn(writtenAt)
    if ((isUnflushed || sizeBytes === 0) && verified.get(key) === undefined && isTorn(path, key, sizeBytes)) {
      options.meter.count('store.corrupt')
      if (!isUnflushed || !flusher.mayBeTorn(createdAt || writtenAt)) {
        options.onDamaged?.(key, [])
        await rename(path, keptBlockPathOf(options.folder, key)).catch(() => {})
      }
      await rm(path, { force: true })
      continue
    }
    if (isUnflushed) flusher.add(path, sizeBytes)
    eviction.add(key, sizeBytes)
  }
}

/** The read is synchronous, because no visitor waits yet. An unreadable file is left to the scrub. */
function isTorn(path: string, key: string, sizeBytes: number): boolean {
  try {
    return sizeBytes > blockBytesMax || !verifies(parseCid(key), readFileSync(path))
  } catch {
    return false
  }
}

/** Other files are ignored. */
function isBlockName(file: Dirent, shard: string): boolean {
  if (!file.isFile() || shardOf(file.name) !== shard) return false
  if (isCanonicalCid(file.name)) return true
  try {
    return formatCid(parseCid(file.name)) === file.name
  } catch {
    return false
  }
}

const keptBlockPathOf = (folder: string, key: string): string => `${folder}/${key}.damaged`
