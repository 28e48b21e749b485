// A storable body of unknown length, for the one client whose request fetches it.
//
// It is collected in this thread at full speed, and moves to the store when it is complete; the client continues there.
// If it grows too long, the client gets what was collected, and then the rest at its own speed.

import { Fault } from '../../base/fault.ts'
import type { BodyPart } from '../../base/file-part.ts'
import type { Clock } from '../../base/io/clock.ts'
import type { Share } from '../../base/limits/fair-share.ts'
import { chunksOf, trimmed } from '../semantics/body.ts'
import type { Body } from '../semantics/message.ts'
import type { Arriving } from './store/flights.ts'
import type { StoredBody } from './store/stored-body.ts'

export interface StorageOptions {
  /** Longer bodies are not kept in memory. */
  readonly bodyBytesMax: number
  /** Memory (bytes) for bodies that arrive and may be kept. */
  readonly arriving: Share
  readonly after: Clock['after']
}

/** Returns undefined if the store has no room. */
type Keep = (whole: Body, sizeBytes: number) => Arriving | undefined

/** How long a collected body waits for its client to begin. */
const readerWaitMs = 1000
/** Memory that is reserved before the first byte. */
const firstBytes = 256 * 1024
/** Approximate heap of a chunk, however few bytes it has. */
const chunkBytesMin = 200

export class UnsizedBody {
  readonly wholeBytes = undefined
  /** Resolves to whether the whole body has reached the store. */
  readonly kept: Promise<boolean>
  readonly #source: AsyncGenerator<Uint8Array>
  readonly #options: StorageOptions
  #chunks: Uint8Array[] = []
  #reservedBytes: number
  /** Where the client continues after `#chunks`. Undefined while they are being collected. */
  #rest: { readonly stored: StoredBody } | { readonly error: unknown } | 'source' | undefined
  #isRead = false
  #hasLeft = false
  #wakeReader: (() => void) | undefined
  #releaseStored: (() => void) | undefined

  /** Returns undefined if there is no memory. */
  static open(source: Body | undefined, options: StorageOptions, keep: Keep): UnsizedBody | undefined {
    const bytes = Math.min(options.bodyBytesMax, firstBytes)
    return options.arriving.acquire(bytes) ? new UnsizedBody(source, options, keep, bytes) : undefined
  }

  private constructor(source: Body | undefined, options: StorageOptions, keep: Keep, reservedBytes: number) {
    this.#source = chunksOf(source)
    this.#options = options
    this.#reservedBytes = reservedBytes
    this.kept = this.#collect(keep)
  }

  singleChunk(): undefined {}

  async *read(): AsyncGenerator<BodyPart> {
    this.#isRead = true
    try {
      let start = 0
      for (let index = 0; index < this.#chunks.length || this.#rest === undefined;) {
        const chunk = this.#chunks[index]
        if (chunk === undefined) await new Promise<void>(resolve => (this.#wakeReader = resolve))
        else {
          index++
          start += chunk.length
          yield chunk
        }
      }
      this.#dropChunks()
      const rest = this.#rest
      if (rest === 'source') yield* this.#source
      else if ('error' in rest) throw rest.error
      else if (start < rest.stored.sizeBytes) yield* rest.stored.read({ start, end: rest.stored.sizeBytes })
    } finally {
      this.#isRead = false
      this.#hasLeft = true
      if (this.#rest !== undefined) this.#close()
    }
  }

  async #collect(keep: Keep): Promise<boolean> {
    try {
      const sizeBytes = await this.#fill()
      const arriving = sizeBytes === undefined ? undefined : keep(streamOf(this.#chunks), sizeBytes)
      if (arriving === undefined) {
        this.#rest = 'source'
        return false
      }
      const { body } = arriving.stored
      this.#releaseStored = body.hold()
      await arriving.kept
      this.#rest = { stored: body }
      this.#dropChunks()
      return true
    } catch (error) {
      this.#rest = { error }
      return false
    } finally {
      if (this.#isRead) this.#wakeReader?.()
      else if (this.#hasLeft) this.#close()
      else this.#options.after(readerWaitMs, () => this.#isRead || this.#close())
    }
  }

  /** Returns the size of the body, or undefined if it exceeds the memory. */
  async #fill(): Promise<number | undefined> {
    const { arriving, bodyBytesMax } = this.#options
    for (let sizeBytes = 0; ;) {
      const { done, value } = await this.#source.next()
      if (done) return sizeBytes
      this.#chunks.push(trimmed(value))
      this.#wakeReader?.()
      sizeBytes += value.length
      if (sizeBytes > bodyBytesMax) return undefined
      const heldBytes = Math.max(sizeBytes, this.#chunks.length * chunkBytesMin)
      if (heldBytes <= this.#reservedBytes) continue
      if (!arriving.acquire(heldBytes - this.#reservedBytes)) return undefined
      this.#reservedBytes = heldBytes
    }
  }

  #dropChunks(): void {
    this.#chunks = []
    this.#options.arriving.release(this.#reservedBytes)
    this.#reservedBytes = 0
  }

  #close(): void {
    this.#releaseStored?.()
    this.#dropChunks()
    if (this.#rest !== 'source') return
    this.#rest = { error: new Fault('net/unreachable', 'The beginning of the body is no longer available.') }
    this.#source.return(undefined).catch(() => {})
  }
}

async function* streamOf(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* chunks
}
