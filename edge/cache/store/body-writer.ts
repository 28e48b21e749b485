// Writes an arriving body into its pages or its file, at full speed whatever its readers do.
//
// If nobody reads a file any more before half of it has arrived, the rest is not fetched.

import { Fault } from '../../../base/fault.ts'
import { copyShared } from '../../../base/io/threads/copy-shared.ts'
import { chunksOf, exactly } from '../../semantics/body.ts'
import type { Body } from '../../semantics/message.ts'
import type { Entries } from './entries.ts'
import { entry } from './layout.ts'
import type { Arrival, StoredBody } from './stored-body.ts'

/** Limit on the chunks that wait for the disk, and on the written ones that stay for readers who keep up. */
const bufferedBytesMax = 512 * 1024

export class BodyWriter implements Arrival {
  error: unknown
  readonly #entries: Entries
  readonly #body: StoredBody
  #unwritten: Uint8Array[] = []
  #recent: Uint8Array[] = []
  #recentStart = 0
  #writtenBytes = 0
  /** The run of pages for the next byte, and the offset in it. A search for each chunk would take quadratic time. */
  #runIndex = 0
  #runOffset = 0

  constructor(entries: Entries, body: StoredBody) {
    this.#entries = entries
    this.#body = body
  }

  /** Stores or retires the entry, and resolves to whether the body is complete. Never rejects. */
  async receive(source: Body | undefined): Promise<boolean> {
    const entries = this.#entries
    const body = this.#body
    const { descriptor, sizeBytes, row } = body
    body.arrival = this
    try {
      if (descriptor !== undefined) await this.#toFile(descriptor, exactly(chunksOf(source), sizeBytes))
      else if (source instanceof Uint8Array && source.length === sizeBytes) this.#toPages(source)
      else for await (const chunk of exactly(chunksOf(source), sizeBytes)) this.#toPages(chunk)
    } catch (error) {
      this.error ??= error
    }
    const isComplete = this.error === undefined
    this.#recent = []
    this.#unwritten = []
    if (isComplete) body.arrival = undefined
    entries.table.transact(() => {
      if (!isComplete) return entries.retire(row)
      entries.table.set(row + entry.writtenBytes, sizeBytes)
      entries.store(row)
    })
    entries.signals.notify(body.id)
    return isComplete
  }

  recentFrom(at: number): Uint8Array | undefined {
    let start = this.#recentStart
    if (at < start) return undefined
    for (const chunk of this.#recent) {
      if (at < start + chunk.length) return chunk.subarray(at - start)
      start += chunk.length
    }
    return undefined
  }

  #toPages(chunk: Uint8Array): void {
    for (let at = 0; at < chunk.length;) {
      const run = this.#body.runs[this.#runIndex]!
      const copiedBytes = copyShared(chunk.subarray(at), run.subarray(this.#runOffset))
      at += copiedBytes
      this.#runOffset = (this.#runOffset + copiedBytes) % run.length
      if (this.#runOffset === 0) this.#runIndex++
    }
    this.#advance(chunk.length)
  }

  async #toFile(descriptor: number, source: AsyncIterable<Uint8Array>): Promise<void> {
    let writing: Promise<void> | undefined
    let receivedBytes = 0
    try {
      for await (const chunk of source) {
        const isIdle = receivedBytes === this.#writtenBytes
        receivedBytes += chunk.length
        if (receivedBytes < this.#body.sizeBytes / 2 && this.#isAbandoned())
          throw new Fault('net/unreachable', 'No client is waiting for the response any more.')
        // The next chunks arrive during a write, and share the one after it.
        this.#unwritten.push(chunk)
        if (isIdle) writing = this.#flush(descriptor)
        if (receivedBytes - this.#writtenBytes >= bufferedBytesMax) await writing
        if (this.error !== undefined) return
      }
    } finally {
      // The file must stay open until its last write has ended.
      await writing
    }
  }

  async #flush(descriptor: number): Promise<void> {
    try {
      while (this.#unwritten.length > 0) {
        const chunks = this.#unwritten.splice(0)
        await this.#entries.options.files!.write(descriptor, chunks, this.#writtenBytes)
        while (this.#writtenBytes - this.#recentStart > bufferedBytesMax)
          this.#recentStart += this.#recent.shift()!.length
        this.#recent = this.#recent.concat(chunks)
        this.#advance(chunks.reduce((sum, { length }) => sum + length, 0))
      }
    } catch (error) {
      this.error = error
    }
  }

  #isAbandoned(): boolean {
    const { table, options } = this.#entries
    return table.get(this.#body.row + entry.hadReader) === 1 && options.counts.get(this.#body.id) === 0
  }

  /** The last bytes appear when the entry is stored, so a client that has them all gets a hit next. */
  #advance(bytes: number): void {
    const { table, signals } = this.#entries
    this.#writtenBytes += bytes
    if (this.#writtenBytes === this.#body.sizeBytes) return
    table.transact(() => table.set(this.#body.row + entry.writtenBytes, this.#writtenBytes))
    signals.notify(this.#body.id)
  }
}
