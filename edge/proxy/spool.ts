// A body that is read ahead of its reader: into memory, and beyond one block into a temporary file.
//
// A block of the file is used again once it has been read. So a full spool passes the body on at the speed of its
// reader, and the sender never has to pause until the whole file has been read.

import { Fault } from '../../base/fault.ts'
import type { Share } from '../../base/limits/fair-share.ts'
import { trimmed } from '../semantics/body.ts'
import type { Cancellation, Watcher } from '../semantics/cancellation.ts'

export interface SpoolFile {
  write(bytes: Uint8Array, start: number): Promise<void>
  read(start: number, sizeBytes: number): Promise<Uint8Array>
  close(): void
}

export interface SpoolOptions {
  /** Limit on the file of one body. */
  readonly bytesMax: number
  /** Count of the spools that may have a block in memory, and a file. */
  readonly large: Share
  readonly diskBytes: Share
  readonly createFile: () => SpoolFile
  /** Called once if the spool stops below `bytesMax`, because the edge has no room. */
  readonly onShortage: () => void
  /** Delays the next part of a body that is far ahead of its reader. */
  readonly pace?: (bytes: number) => Promise<void>
}

export const blockBytes = 64 * 1024
/** Most forms and calls of APIs are smaller, and need no count that threads share. */
const smallBytesMax = 16 * 1024
/** Blocks that are read ahead at full speed, which is enough for any page. */
const unpacedBlocks = 16
/** More chunks are joined, because each costs heap however small it is. */
const chunksMax = 32

export class Spool implements AsyncIterableIterator<Uint8Array>, Watcher {
  receivedBytes = 0
  readonly #source: AsyncIterator<Uint8Array>
  readonly #options: SpoolOptions
  readonly #cancellation: Cancellation
  readonly #filled = Promise.withResolvers<'whole' | 'full' | 'failed'>()
  /** Resolves when the source has ended, or first has to wait for the reader. */
  readonly filled = this.#filled.promise
  /** Offsets of the unread blocks of the file. They precede `#chunks`. */
  readonly #blocks: number[] = []
  readonly #freeBlocks: number[] = []
  #chunks: Uint8Array[] = []
  #memoryBytes = 0
  #file: SpoolFile | undefined
  #fileBytes = 0
  #isLarge = false
  #isShort = false
  #isWriting = false
  #isClosed = false
  #end: 'whole' | { readonly error: unknown } | undefined
  #changed: PromiseWithResolvers<void> | undefined

  constructor(source: AsyncIterator<Uint8Array>, options: SpoolOptions, cancellation: Cancellation) {
    this.#source = source
    this.#options = options
    this.#cancellation = cancellation
    cancellation.watch(this)
    if (cancellation.reason === undefined) void this.#fill()
    else this.close()
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  /** An error of the source follows the bytes before it. */
  async next(): Promise<IteratorResult<Uint8Array>> {
    const isAwaited = (): boolean => this.#isWriting || (this.#chunks.length === 0 && this.#end === undefined)
    while (!this.#isClosed && this.#blocks.length === 0 && isAwaited()) await this.#nextChange()
    if (this.#isClosed) throw new Fault('net/unreachable', 'The buffered body is no longer available.')
    const value = this.#blocks.length > 0 ? await this.#readBlock() : this.#takeChunk()
    this.#notify()
    if (value !== undefined) return { done: false, value }
    this.close()
    if (typeof this.#end === 'object') throw this.#end.error
    return { done: true, value }
  }

  async return(): Promise<IteratorResult<Uint8Array>> {
    this.close()
    return { done: true, value: undefined }
  }

  cancelled(): void {
    this.close()
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#cancellation.unwatch(this)
    if (this.#end === undefined) this.#source.return?.().catch(() => {})
    this.#chunks = []
    this.#file?.close()
    this.#options.diskBytes.release(this.#fileBytes)
    if (this.#isLarge) this.#options.large.release(1)
    this.#filled.resolve('failed')
    this.#notify()
  }

  async #fill(): Promise<void> {
    try {
      while (!this.#isClosed) {
        if (this.#memoryBytes > (this.#isLarge ? blockBytes : smallBytesMax)) {
          await this.#makeRoom()
          continue
        }
        const { done, value } = await this.#source.next()
        if (done) break
        this.receivedBytes += value.length
        this.#memoryBytes += value.length
        if (this.#chunks.push(trimmed(value)) > chunksMax) this.#chunks = [Buffer.concat(this.#chunks)]
        this.#notify()
        if (this.#blocks.length > unpacedBlocks) await this.#options.pace?.(value.length)
      }
      this.#end = 'whole'
    } catch (error) {
      this.#end = { error }
    }
    this.#filled.resolve(this.#end === 'whole' ? 'whole' : 'failed')
    this.#notify()
  }

  async #makeRoom(): Promise<void> {
    const { large, diskBytes, bytesMax } = this.#options
    if (this.#freeBlocks.length > 0) await this.#writeBlock(this.#freeBlocks.pop()!)
    else if (this.#isShort || this.#fileBytes >= bytesMax) {
      this.#filled.resolve('full')
      await this.#nextChange()
    } else if (!this.#isLarge && large.acquire(1)) this.#isLarge = true
    else if (this.#isLarge && diskBytes.acquire(blockBytes)) {
      this.#freeBlocks.push(this.#fileBytes)
      this.#fileBytes += blockBytes
    } else this.#stopGrowing()
  }

  #stopGrowing(): void {
    if (!this.#isShort && !this.#isClosed) this.#options.onShortage()
    this.#isShort = true
  }

  /** If the disk fails, the bytes stay in memory. */
  async #writeBlock(start: number): Promise<void> {
    this.#isWriting = true
    try {
      const [first] = this.#chunks
      const bytes = first!.length >= blockBytes ? first! : (this.#chunks = [Buffer.concat(this.#chunks)])[0]!
      await (this.#file ??= this.#options.createFile()).write(bytes.subarray(0, blockBytes), start)
      this.#blocks.push(start)
      this.#memoryBytes -= blockBytes
      if (bytes.length === blockBytes) this.#chunks.shift()
      else this.#chunks[0] = bytes.subarray(blockBytes)
    } catch {
      this.#stopGrowing()
    }
    this.#isWriting = false
    this.#notify()
  }

  async #readBlock(): Promise<Uint8Array> {
    const start = this.#blocks.shift()!
    const bytes = await this.#file!.read(start, blockBytes).catch((error: Error) => {
      this.close()
      throw new Fault('net/unreachable', `The edge cannot read a buffered body: ${error.message}`)
    })
    this.#freeBlocks.push(start)
    return bytes
  }

  #takeChunk(): Uint8Array | undefined {
    const chunk = this.#chunks.shift()
    this.#memoryBytes -= chunk?.length ?? 0
    return chunk
  }

  #nextChange(): Promise<void> {
    return (this.#changed ??= Promise.withResolvers()).promise
  }

  #notify(): void {
    this.#changed?.resolve()
    this.#changed = undefined
  }
}
