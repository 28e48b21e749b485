// A response body in a file, for any number of readers while it arrives and afterwards.
//
// Unlike one in memory (replayable-body.ts), it arrives at full speed whatever its readers do. When it is complete,
// servers that send files get parts of the file. If nobody reads it any more before half of it has arrived, the rest is
// not fetched.

import { Fault } from '../../base/fault.ts'
import type { BodyPart, FileRun, StoredFile } from '../../base/file-part.ts'
import type { SharedBody } from './replayable-body.ts'

/** A file for one body. */
export interface BodyFile {
  append(chunks: readonly Uint8Array[]): Promise<void>
  /** To be called after the last byte. From then on, the file may have to make room for others. */
  finish(): void
  /** For servers that send files: undefined before `finish`, and on systems where they cannot. */
  readonly stored: StoredFile | undefined
  /** Bytes [start, end), which were appended before. */
  read(start: number, end: number): Promise<Uint8Array>
  /** To be called before reading. The file stays longer than others that are used less. */
  noteUse(): void
  /** Deletes the file in some seconds, unless it is used or kept before. */
  close(): void
  keep(): void
  /** Nothing can be read any more. */
  readonly isClosed: boolean
}

export interface BodyFiles {
  /** Undefined if there is no room. `remove` is called when others need it. */
  open(sizeBytes: number, remove: () => void): BodyFile | undefined
}

/** Smaller ones stay in memory. */
export const fileBytesMin = 256 * 1024
/** A file is sent or read in parts of this size. */
const partBytes = 256 * 1024
const partsMax = 64

/** Of the latest chunks, which stay in memory for readers that keep up and for the next write. */
const recentBytesMax = 1024 * 1024

export class BodyOnDisk implements SharedBody {
  readonly #file: BodyFile
  readonly #announcedBytes: number
  /** Holds the last chunks, in order. */
  readonly #recent: Uint8Array[] = []
  #recentBytes = 0
  #writtenBytes = 0
  #end: { readonly error?: unknown } | undefined
  /** Resolves at the next change. */
  #changed = Promise.withResolvers<void>()
  #readers = 0
  #hadReader = false
  #isStored = true
  sizeBytes = 0
  readonly memoryBytes = 0
  readonly done: Promise<void>
  readonly kept: Promise<boolean>

  constructor(source: AsyncIterable<Uint8Array>, announcedBytes: number, file: BodyFile) {
    this.#file = file
    this.#announcedBytes = announcedBytes
    this.done = this.#receive(source).then(() => {
      if (this.wholeBytes === announcedBytes) file.finish()
      else this.#isStored = false
      this.#closeUnused()
    })
    this.kept = this.done.then(() => this.#isStored)
  }

  get isGone(): boolean {
    return this.#file.isClosed
  }

  get wholeBytes(): number | undefined {
    return this.#end === undefined || 'error' in this.#end ? undefined : this.sizeBytes
  }

  singleChunk(): undefined {}

  setStored(isStored: boolean): void {
    this.#isStored = isStored
    if (isStored) this.#file.keep()
    else this.#closeUnused()
  }

  async *read(
    { start, end } = { start: 0, end: this.#announcedBytes },
    acceptsFiles = false,
  ): AsyncGenerator<BodyPart> {
    if (this.#file.isClosed) throw new Fault('net/unreachable', 'The body was evicted from the cache.')
    this.#file.noteUse()
    this.#readers++
    this.#hadReader = true
    try {
      yield* this.#parts(start, Math.min(end, this.#announcedBytes), acceptsFiles)
    } finally {
      this.#readers--
      this.#closeUnused()
    }
  }

  #closeUnused(): void {
    if (this.#readers === 0 && !this.#isStored) this.#file.close()
  }

  async #receive(source: AsyncIterable<Uint8Array>): Promise<void> {
    let writing: Promise<void> | undefined
    try {
      for await (const chunk of source) {
        if (chunk.length === 0) continue
        this.#recent.push(chunk)
        this.#recentBytes += chunk.length
        this.sizeBytes += chunk.length
        this.#noteChange()
        if (this.#hadReader && this.#readers === 0 && this.sizeBytes < this.#announcedBytes / 2)
          throw new Fault('net/unreachable', 'Nobody waits for the response any more.')
        // The next chunks arrive during a write, and share the one after it.
        writing ??= this.#writeNew().finally(() => {
          writing = undefined
        })
        if (this.sizeBytes - this.#writtenBytes >= recentBytesMax) await writing
        else writing.catch(() => {})
      }
      await writing
      await this.#writeNew()
      this.#end = {}
    } catch (error) {
      this.#end = { error }
    }
    this.#recent.length = 0
    this.#recentBytes = 0
    this.#noteChange()
  }

  #noteChange(): void {
    this.#changed.resolve()
    this.#changed = Promise.withResolvers()
  }

  async #writeNew(): Promise<void> {
    const [recent, sizeBytes] = [this.#recent, this.sizeBytes]
    const chunks: Uint8Array[] = []
    for (let [i, at] = [recent.length, sizeBytes]; at > this.#writtenBytes; at -= chunks[0]!.length)
      chunks.unshift(recent[--i]!)
    if (chunks.length > 0) await this.#file.append(chunks)
    this.#writtenBytes = sizeBytes
    while (this.#recentBytes > recentBytesMax) {
      const start = this.sizeBytes - this.#recentBytes
      if (start + recent[0]!.length > this.#writtenBytes) break
      this.#recentBytes -= recent.shift()!.length
    }
  }

  /** Returns the rest of the chunk with the byte `at`, or undefined if it is only in the file. */
  #recentFrom(at: number): Uint8Array | undefined {
    let start = this.sizeBytes - this.#recentBytes
    if (at < start) return undefined
    for (const chunk of this.#recent) {
      if (at < start + chunk.length) return chunk.subarray(at - start)
      start += chunk.length
    }
    return undefined
  }

  async *#parts(start: number, end: number, acceptsFiles: boolean): AsyncGenerator<BodyPart> {
    let hasPaused = false
    for (let at = start; at < end; ) {
      if (this.#end !== undefined && 'error' in this.#end) throw this.#end.error
      if (at >= this.sizeBytes) {
        if (this.#end !== undefined) return
        await this.#changed.promise
        continue
      }
      const run: FileRun | undefined =
        acceptsFiles && !hasPaused ? runOf(this.#file.stored, at, end) : undefined
      if (run !== undefined) {
        yield run
        at += run.sentBytes
        // The client reads slowly: the next part waits for it.
        hasPaused = run.sentBytes < run.length
        continue
      }
      hasPaused = false
      const recent = this.#recentFrom(at)?.subarray(0, end - at)
      const bytes = recent ?? (await this.#file.read(at, Math.min(at + partBytes, this.#writtenBytes, end)))
      yield bytes
      at += bytes.length
    }
  }
}

function runOf(stored: StoredFile | undefined, start: number, end: number): FileRun | undefined {
  if (stored === undefined) return undefined
  const parts = []
  let at = start
  for (; at < end && parts.length < partsMax; at += partBytes)
    parts.push({ ...stored, start: at, end: Math.min(at + partBytes, end) })
  return { parts, length: Math.min(at, end) - start, sentBytes: 0 }
}
