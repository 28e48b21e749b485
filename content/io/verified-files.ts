// Remembers which files of the block store have been verified, so that a block is hashed when it is stored and not for
// its readers.
//
// A file counts as unchanged if its inode, size and change time are. The kernel sets the change time, so no program can
// restore it. Two changes within one tick of the file system's clock have the same time, so a file that changed shortly
// before it was read is not remembered. Damage on the disk that changes no time is found by the scrub, which always
// hashes (store/scrub.ts).
//
// All threads share the table. A list of the files outlives the process. Without it, or after a crash, each block is
// hashed when it is read first.

import { type Stats, statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import type { FileVersion } from '../../base/file-part.ts'
import { writeWhole } from '../../base/io/file.ts'
import { allocateSharedCache, type CacheMemory, SharedCache } from '../../base/io/threads/byte-cache.ts'

/** Smaller blocks are too many for this table (verified-checksums.ts). */
export const sizeBytesMin = 32 * 1024
/** Covers 16 GB of full blocks. */
const filesMax = 65_536
/** Size of a record in the cache, with its CID. */
const entryBytes = 192
/** Linux file systems have a tick of at most 10 ms. */
const tickMs = 50
/** Header line. Every other line has the CID, inode, size and change time of a file. */
const format = 'verified files, version 1'

const numbers = new Float64Array(3)
const numberBytes = new Uint8Array(numbers.buffer)

export class VerifiedFiles {
  readonly memory: CacheMemory
  readonly #versions: SharedCache

  constructor(memory = allocateSharedCache({ bytesMax: filesMax * entryBytes, entriesMax: 2 * filesMax })) {
    this.memory = memory
    this.#versions = new SharedCache(memory)
  }

  /** `readAt` is a time before the file was opened, in ms since the Unix epoch. */
  add(key: string, version: FileVersion, readAt: number): void {
    if (version.changedAt + tickMs <= readAt) this.#set(key, version)
  }

  /** Adds a file that this process has just written with `sizeBytes` verified bytes. */
  addWritten(key: string, path: string, sizeBytes: number): void {
    if (sizeBytes < sizeBytesMin) return
    // The entry of a new file is in memory, so this does not wait for the disk.
    const stats = statSync(path, { throwIfNoEntry: false })
    if (stats?.size === sizeBytes) this.#set(key, versionOf(stats))
  }

  /** Adds the file if the list of an earlier process has this version of it. */
  restore(key: string, version: FileVersion, list: ReadonlyMap<string, string>): void {
    if (list.get(key) === numbersOf(version)) this.#set(key, version)
  }

  get(key: string): FileVersion | undefined {
    if (!this.#versions.readInto(key, numberBytes)) return undefined
    return { inode: numbers[0]!, sizeBytes: numbers[1]!, changedAt: numbers[2]! }
  }

  delete(key: string): void {
    this.#versions.delete(key)
  }

  /** Writes the list. Throws `state/unwritten`. */
  save(listFile: string): Promise<void> {
    const lines = Array.from(this.#versions.keys(), key => {
      const version = this.get(key)
      return version === undefined ? '' : `${key} ${numbersOf(version)}\n`
    })
    return writeWhole(listFile, `${format}\n${lines.join('')}`)
  }

  #set(key: string, { inode, sizeBytes, changedAt }: FileVersion): void {
    if (sizeBytes < sizeBytesMin) return
    numbers.set([inode, sizeBytes, changedAt])
    this.#versions.set(key, numberBytes)
  }
}

function numbersOf({ inode, sizeBytes, changedAt }: FileVersion): string {
  return `${inode} ${sizeBytes} ${changedAt}`
}

/** Returns nothing if this version cannot read the list. The blocks are then hashed again. */
export async function readVerifiedList(file: string): Promise<Map<string, string>> {
  const [first, ...lines] = (await readFile(file, 'utf8').catch(() => '')).split('\n')
  if (first !== format) return new Map()
  return new Map(lines.map(line => [line.slice(0, line.indexOf(' ')), line.slice(line.indexOf(' ') + 1)]))
}

export function versionOf({ ino, size, ctimeMs }: Stats): FileVersion {
  return { inode: ino, sizeBytes: size, changedAt: ctimeMs }
}

export function isSameVersion(a: FileVersion, b: FileVersion | undefined): boolean {
  return a.inode === b?.inode && a.sizeBytes === b.sizeBytes && a.changedAt === b.changedAt
}
