// The files of saved records. A name has the keys of the site and the URL, so an invalidation finds a record that was
// not read yet.
//
// A record is written without a flush, because its checksum reveals a cut. Only deletions must be durable. If one
// fails, the error ends the thread, and the whole saved cache is given up.

import * as fs from 'node:fs'
import { dirname, join } from 'node:path'
import { isSystemError, unlessMissing } from '../../../base/io/file.ts'
import { thisPlatform } from '../../../base/io/platform.ts'
import { noRow } from '../../../base/io/threads/row-table.ts'
import type { UrlKeys } from '../../cache/store/saved-entries.ts'
import type { SavedIndex } from '../../cache/store/saved-index.ts'
import { decodeRecord, encodeRecord, type SavedRecord } from '../../cache/store/saved-record.ts'

export interface RecordFile extends UrlKeys {
  readonly serial: number
  /** Row in the index; `noRow` after the removal. */
  indexRow: number
  /** Space on the disk; 0 until the file is read or written. */
  bytes: number
}

const blockBytes = 4096
/** Free space below which nothing is saved: a fifth of the disk, but no more than this. */
const spareBytesMax = 2 ** 30

const nameOf = ({ site, url, serial }: RecordFile): string => `${site}-${url}-${serial}`
const spaceFor = (bytes: number): number => Math.ceil(bytes / blockBytes) * blockBytes

export class RecordFiles {
  readonly #folder: string
  readonly #index: SavedIndex
  readonly #bytesMax: number
  #bytes = 0
  #lastSerial = 0
  /** Index rows of files whose deletion a power cut could undo. */
  #unflushed: number[] = []

  constructor(folder: string, index: SavedIndex, bytesMax: number) {
    this.#folder = folder
    this.#index = index
    this.#bytesMax = bytesMax
  }

  /** Enters the records of earlier runs into the index, and returns them, the oldest first. */
  list(): RecordFile[] {
    const files: RecordFile[] = []
    for (const name of namesIn(this.#folder)) {
      const [site = 0, url = 0, serial = 0] = name.split('-').map(Number)
      const file = { site, url, serial, indexRow: noRow, bytes: 0 }
      const isRecord = /^\d+-[1-9]\d*-\d+$/.test(name) && name === nameOf(file)
      if (isRecord) file.indexRow = this.#index.add(url, true)
      if (file.indexRow === noRow) fs.rmSync(join(this.#folder, name), { force: true, recursive: true })
      else files.push(file)
    }
    // A killed process may have left deletions that are not durable yet.
    this.#syncFolder()
    files.sort((a, b) => a.serial - b.serial)
    this.#lastSerial = files.at(-1)?.serial ?? 0
    return files
  }

  /** Returns undefined for a damaged record, and if the limit has no room for it. */
  read(file: RecordFile): SavedRecord | undefined {
    return unlessFailed(() => {
      const path = join(this.#folder, nameOf(file))
      return this.#claim(file, fs.statSync(path).size)
        ? decodeRecord(nameOf(file), fs.readFileSync(path))
        : undefined
    })
  }

  /**
   * Returns undefined if there is no room, or no record. `copy` is called when the index has the URL, so that a
   * purge either comes before the copy or waits for the deletion of the file.
   */
  write({ site, url }: UrlKeys, copy: () => SavedRecord | undefined): RecordFile | undefined {
    const file = { site, url, serial: ++this.#lastSerial, indexRow: this.#index.add(url, false), bytes: 0 }
    if (file.indexRow === noRow) return undefined
    const record = copy()
    const bytes = record && encodeRecord(nameOf(file), record)
    const isWritten = unlessFailed(() => {
      if (bytes === undefined || !this.hasSpace(bytes.length) || !this.#claim(file, bytes.length))
        return false
      if (fs.mkdirSync(this.#folder, { recursive: true, mode: 0o700 })) syncFolder(dirname(this.#folder))
      fs.writeFileSync(join(this.#folder, nameOf(file)), bytes, { mode: 0o600, flag: 'wx' })
      return true
    })
    return isWritten ? file : void this.remove(file)
  }

  remove(file: RecordFile): void {
    if (file.indexRow === noRow) return
    unlessAbsent(() => fs.unlinkSync(join(this.#folder, nameOf(file))))
    this.#index.settle(file.indexRow, file.url)
    this.#unflushed.push(file.indexRow)
    this.#bytes -= file.bytes
    file.indexRow = noRow
  }

  /** Makes the removals durable. */
  flush(): void {
    if (this.#unflushed.length > 0) this.#syncFolder()
    for (const row of this.#unflushed.splice(0)) this.#index.delete(row)
  }

  /** Spares the next start the saver thread, if nothing is left to load. */
  removeFolderIfEmpty(): void {
    this.flush()
    unlessFailed(() => fs.rmdirSync(this.#folder))
  }

  hasSpace(bytes: number): boolean {
    const disk = unlessFailed(() => fs.statfsSync(dirname(this.#folder)))
    if (disk === undefined) return false
    return disk.bavail * disk.bsize - bytes > Math.min(spareBytesMax, (disk.blocks * disk.bsize) / 5)
  }

  #claim(file: RecordFile, sizeBytes: number): boolean {
    if (this.#bytes + spaceFor(sizeBytes) > this.#bytesMax) return false
    file.bytes = spaceFor(sizeBytes)
    this.#bytes += file.bytes
    return true
  }

  #syncFolder(): void {
    unlessAbsent(() => syncFolder(this.#folder))
  }
}

export const namesIn = (folder: string): string[] => unlessAbsent(() => fs.readdirSync(folder)) ?? []

function unlessAbsent<T>(action: () => T): T | undefined {
  try {
    return action()
  } catch (error) {
    return unlessMissing(error)
  }
}

/** Returns undefined after a system error, which costs only one response. */
export function unlessFailed<T>(action: () => T): T | undefined {
  try {
    return action()
  } catch (error) {
    if (!isSystemError(error)) throw error
    return undefined
  }
}

function syncFolder(folder: string): void {
  if (!thisPlatform.flushesFolders) return
  const descriptor = fs.openSync(folder, 'r')
  try {
    fs.fsyncSync(descriptor)
  } finally {
    fs.closeSync(descriptor)
  }
}
