// What the cache needs from the disk. edge/io/body-files.ts implements it. Every thread can use a descriptor.

import type { StoredFile } from '../../../base/file-part.ts'

/** Smaller bodies stay in memory. */
export const fileBytesMin = 256 * 1024

export interface BodyFile {
  readonly descriptor: number
  /** Name of the file, if the cache is saved. */
  readonly number: number
}

export interface BodyFiles {
  /** Limit for all files together. One can have half of it. */
  readonly bytesMax: number
  /** As many again may be about to close. */
  readonly filesMax: number
  /** Returns undefined if the disk has no room. */
  open(sizeBytes: number, number: number): BodyFile | undefined
  write(descriptor: number, chunks: readonly Uint8Array[], start: number): Promise<void>
  read(descriptor: number, start: number, end: number): Promise<Uint8Array>
  /** Describes a complete file for servers that send files. Returns undefined on systems where they cannot. */
  describe(descriptor: number): StoredFile | undefined
  /** Closes and deletes a file. */
  remove(file: BodyFile): void
}
