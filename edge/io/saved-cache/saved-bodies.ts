// The files of large bodies, as the saver sees them. They are never copied: a record names the file from which visitors
// are served, after it was flushed.

import { closeSync, fstatSync, openSync, rmdirSync, rmSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { delay } from '../../../base/io/clock.ts'
import { isSystemError } from '../../../base/io/file.ts'
import type { BodyFile } from '../../cache/store/body-files.ts'
import type { SavedFile } from '../../cache/store/saved-record.ts'
import { namesIn, unlessFailed } from './record-files.ts'

/** A larger file would keep a visitor or the stop waiting, so its checksum is computed while it is in use. */
export const quickBytesMax = 16 * 1024 * 1024
const chunkBytes = 1024 * 1024
/** Limits such reading to 64 MiB/s. */
const chunkPauseMs = 16

export class SavedBodies {
  readonly #folder: string

  constructor(folder: string) {
    this.#folder = folder
  }

  /** Flushes a complete file. Returns undefined if that fails. */
  async seal(number: number): Promise<SavedFile | undefined> {
    try {
      await using file = await open(this.#pathOf(number), 'r+')
      await file.sync()
      const { size, mtimeMs } = await file.stat()
      if (size > quickBytesMax) return { number, modifiedAt: mtimeMs }
      const checksum = await this.checksumOf(number)
      return checksum === undefined ? undefined : { number, modifiedAt: mtimeMs, checksum }
    } catch (error) {
      if (!isSystemError(error)) throw error
      return undefined
    }
  }

  /** Returns undefined for a file that is missing or has changed. */
  async reopen(
    { number, modifiedAt, checksum }: SavedFile,
    sizeBytes: number,
  ): Promise<BodyFile | undefined> {
    if (sizeBytes <= quickBytesMax && (await this.checksumOf(number)) !== checksum) return undefined
    const descriptor = unlessFailed(() => openSync(this.#pathOf(number), 'r'))
    if (descriptor === undefined) return undefined
    const { size, mtimeMs } = fstatSync(descriptor)
    return size === sizeBytes && mtimeMs === modifiedAt ? { descriptor, number } : void closeSync(descriptor)
  }

  /** Returns undefined if the file cannot be read, or is no longer wanted. */
  async checksumOf(number: number, isWanted = () => true): Promise<number | undefined> {
    try {
      await using file = await open(this.#pathOf(number), 'r')
      const chunk = Buffer.allocUnsafeSlow(chunkBytes)
      for (let [sum, at] = [0, 0]; isWanted();) {
        const { bytesRead } = await file.read(chunk, 0, chunkBytes, at)
        if (bytesRead === 0) return sum
        sum = crc32(chunk.subarray(0, bytesRead), sum)
        at += bytesRead
        if (at > quickBytesMax) await delay(chunkPauseMs)
      }
    } catch (error) {
      if (!isSystemError(error)) throw error
    }
    return undefined
  }

  removeAllBut(isNeeded: (number: number) => boolean): void {
    for (const name of namesIn(this.#folder))
      if (!isNeeded(Number(name))) unlessFailed(() => rmSync(join(this.#folder, name), { recursive: true }))
  }

  removeFolderIfEmpty(): void {
    unlessFailed(() => rmdirSync(this.#folder))
  }

  #pathOf(number: number): string {
    return join(this.#folder, `${number}`)
  }
}
