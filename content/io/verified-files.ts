// Remembers which files of the block store have been verified, so that a block is hashed when it is stored and not for
// its readers.
//
// A file counts as unchanged if its inode, size and change time are. The kernel sets the change time, so no program can
// restore it. Two changes within one tick of the file system's clock have the same time, so a file that changed shortly
// before it was read is not remembered. Damage on the disk that changes no time is found by the scrub, which always
// hashes (store/scrub.ts).
//
// A list of the files outlives the process. Without it, or after a crash, each block is hashed when it is read first.

import { type Stats, statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import type { FileVersion } from '../../base/file-part.ts'
import { writeWhole } from '../../base/io/file.ts'

/** Small blocks are hashed faster than they are remembered. */
const sizeBytesMin = 32 * 1024
/** An entry takes 300 bytes. This many full blocks have 16 GB. */
const filesMax = 65_536
/** Linux file systems have a tick of at most 10 ms. */
const tickMs = 50
/** The list begins with this line. Each other line has the CID, inode, size and change time of a file. */
const format = 'verified files, version 1'

export interface VerifiedFiles {
  /** `readAt` is a time before the file was opened, in ms since the Unix epoch. */
  add(key: string, version: FileVersion, readAt: number): void
  /** Adds a file that this process has just written with `sizeBytes` verified bytes. */
  addWritten(key: string, path: string, sizeBytes: number): void
  get(key: string): FileVersion | undefined
  delete(key: string): void
  /** Adds the file if the list of an earlier process has this version of it. */
  restore(key: string, version: FileVersion): void
  /** Writes the list. Throws `state/unwritten`. */
  save(): Promise<void>
}

export async function openVerifiedFiles(listFile: string): Promise<VerifiedFiles> {
  const before = await readList(listFile)
  const versions = new Map<string, FileVersion>()
  const add = (key: string, version: FileVersion): void => {
    if (version.sizeBytes < sizeBytesMin) return
    if (versions.size >= filesMax) versions.delete(versions.keys().next().value!)
    versions.set(key, version)
  }
  return {
    add(key, version, readAt) {
      if (version.changedAt + tickMs <= readAt) add(key, version)
    },
    addWritten(key, path, sizeBytes) {
      if (sizeBytes < sizeBytesMin) return
      // The entry of a new file is in memory, so this does not wait for the disk.
      const stats = statSync(path, { throwIfNoEntry: false })
      if (stats?.size === sizeBytes) add(key, versionOf(stats))
    },
    get: key => versions.get(key),
    delete: key => void versions.delete(key),
    restore(key, version) {
      if (before.get(key) === numbersOf(version)) add(key, version)
      before.delete(key)
    },
    save() {
      const lines = Array.from(versions, ([key, version]) => `${key} ${numbersOf(version)}\n`)
      return writeWhole(listFile, `${format}\n${lines.join('')}`)
    },
  }
}

function numbersOf({ inode, sizeBytes, changedAt }: FileVersion): string {
  return `${inode} ${sizeBytes} ${changedAt}`
}

/** Returns nothing if this version cannot read the list. The blocks are then hashed again. */
async function readList(file: string): Promise<Map<string, string>> {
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
