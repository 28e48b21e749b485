// One thread's view of a body in the cache, for any number of readers while it arrives and afterwards.
//
// Bytes are copied out of shared memory, and count only if the entry still exists after that. So no socket refers to
// pages that another thread may reuse. Servers that send files get a complete file in parts.

import { lendBytes } from '../../../base/buffer-pool.ts'
import { Fault } from '../../../base/fault.ts'
import type { BodyPart, FileRun, StoredFile } from '../../../base/file-part.ts'
import type { ByteRange } from '../../semantics/parse-range.ts'
import type { Entries } from './entries.ts'
import { entry, state } from './layout.ts'
import { type Runs, readRuns } from './pages.ts'

/** Chunk size for sending and reading a body. */
const partBytes = 256 * 1024
const partsMax = 64
/** Timeout for the first read, because nothing signals that a body will never be read, as after HEAD. */
const unreadMs = 1000

export class BodyGoneFault extends Fault {
  constructor() {
    super('net/unreachable', 'The body was evicted from the cache.')
  }
}

/** What only the fetching thread knows. */
export interface Arrival {
  readonly error: unknown
  /** Returns the rest of the chunk with this byte, if it is still in memory. */
  recentFrom(at: number): Uint8Array | undefined
}

export class StoredBody {
  readonly row: number
  readonly id: number
  /** The size once it is complete. */
  readonly sizeBytes: number
  readonly descriptor: number | undefined
  readonly runs: Runs
  arrival: Arrival | undefined
  readonly #entries: Entries
  #writtenBytes: number
  #file: StoredFile | undefined

  /** Needs a transaction. */
  constructor(entries: Entries, row: number) {
    const { table, pages } = entries
    const descriptor = table.get(row + entry.descriptor) - 1
    this.row = row
    this.id = table.get(row + entry.id)
    this.sizeBytes = table.get(row + entry.bodyBytes)
    this.descriptor = descriptor < 0 ? undefined : descriptor
    this.runs = descriptor < 0 ? pages.runsOf(table.get(row + entry.bodyPage), this.sizeBytes) : []
    this.#entries = entries
    this.#writtenBytes = table.get(row + entry.writtenBytes)
  }

  /** Undefined until the body is complete. */
  get wholeBytes(): number | undefined {
    if (this.#writtenBytes < this.sizeBytes) this.#followProgress()
    return this.#writtenBytes === this.sizeBytes ? this.sizeBytes : undefined
  }

  /** Returns false if the body is gone. Otherwise a reader can still begin for a while, even after an eviction. */
  keep(): boolean {
    return this.#entries.table.transact(() => {
      if (this.#exists()) this.#entries.noteUse(this.row)
      return this.#exists()
    })
  }

  /** Returns a complete body of one part, for one response: the rules of `lendBytes` apply. */
  singleChunk(): Uint8Array | undefined {
    if (this.descriptor !== undefined || this.sizeBytes > partBytes || this.wholeBytes === undefined)
      return undefined
    return this.#copy(0, this.sizeBytes)
  }

  /** Counts as a reader until the result is first called. Throws BodyGoneFault. */
  hold(): () => void {
    const { table, options } = this.#entries
    table.transact(() => {
      if (!this.keep()) throw new BodyGoneFault()
      if (!options.counts.add(this.id, 1))
        throw new Fault('net/limited', 'Too many cached responses are in use.')
    })
    let isHeld = true
    return () => {
      if (!isHeld) return
      isHeld = false
      this.keep()
      options.counts.add(this.id, -1)
    }
  }

  /** Without `acceptsFiles`, all parts are bytes. Throws BodyGoneFault at once, while the caller can still fetch. */
  read(range?: ByteRange, acceptsFiles = false): AsyncIterable<BodyPart> {
    const release = this.hold()
    const cancel = this.#entries.options.after(unreadMs, release)
    return this.#parts(range, acceptsFiles, () => {
      cancel()
      release()
    })
  }

  async *#parts(
    range: ByteRange | undefined,
    acceptsFiles: boolean,
    onStart: () => void,
  ): AsyncGenerator<BodyPart> {
    const { table } = this.#entries
    const release = this.hold()
    onStart()
    if (this.descriptor !== undefined) table.transact(() => table.set(this.row + entry.hadReader, 1))
    try {
      const end = Math.min(range?.end ?? this.sizeBytes, this.sizeBytes)
      let sendsFile = acceptsFiles
      for (let at = range?.start ?? 0; at < end;) {
        if (at >= this.#writtenBytes) await this.#awaitByte(at)
        const run: FileRun | undefined = sendsFile ? this.#fileRun(at, end) : undefined
        const part = run ?? (await this.#bytes(at, Math.min(at + partBytes, this.#writtenBytes, end)))
        const { length } = part
        yield part
        at += run?.sentBytes ?? length
        // After a client has stalled, the next part is bytes, whose write waits for it.
        sendsFile = acceptsFiles && (run === undefined || run.sentBytes === length)
      }
    } finally {
      release()
    }
  }

  #exists(): boolean {
    return this.#entries.table.get(this.row + entry.id) === this.id
  }

  /** Returns whether more bytes may arrive. */
  #followProgress(): boolean {
    const { table } = this.#entries
    return table.transact(() => {
      if (!this.#exists()) return false
      this.#writtenBytes = table.get(this.row + entry.writtenBytes)
      return this.#entries.isIn(this.row, state.arriving)
    })
  }

  async #awaitByte(at: number): Promise<void> {
    for (;;) {
      const changed = this.#entries.signals.next(this.id)
      const isArriving = this.#followProgress()
      if (at < this.#writtenBytes) return
      if (!isArriving)
        throw (
          this.arrival?.error ?? new Fault('net/unreachable', 'The response of the origin was interrupted.')
        )
      await changed
    }
  }

  #copy(start: number, end: number): Uint8Array | undefined {
    const bytes = lendBytes(end - start)
    readRuns(this.runs, start, bytes)
    return this.#entries.table.transact(() => this.#exists()) ? bytes : undefined
  }

  #bytes(start: number, end: number): Uint8Array | Promise<Uint8Array> {
    if (this.descriptor !== undefined) {
      const recent = this.arrival?.recentFrom(start)?.subarray(0, end - start)
      return recent ?? this.#entries.options.files!.read(this.descriptor, start, end)
    }
    const bytes = this.#copy(start, end)
    if (bytes === undefined) throw new BodyGoneFault()
    return bytes
  }

  #fileRun(start: number, end: number): FileRun | undefined {
    if (this.descriptor === undefined || this.wholeBytes === undefined) return undefined
    const file = (this.#file ??= this.#entries.options.files!.describe(this.descriptor))
    if (file === undefined) return undefined
    const parts = []
    let at = start
    for (; at < end && parts.length < partsMax; at += partBytes)
      parts.push({ ...file, start: at, end: Math.min(at + partBytes, end) })
    return { parts, length: Math.min(at, end) - start, sentBytes: 0 }
  }
}
