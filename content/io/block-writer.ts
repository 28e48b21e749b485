// Verifies and writes blocks on a thread of its own while many of them arrive.
//
// A block needs five file system calls of microseconds. The thread pool of Node.js wakes a thread for each, which costs
// up to a millisecond on busy processors. This thread gets all waiting blocks in one message. Their bytes pass through
// shared buffers that are used again, because a new buffer for each block causes full garbage collections.

import { Worker } from 'node:worker_threads'
import { realClock } from '../../base/io/clock.ts'
import { blockBytesMax } from '../dag/block.ts'

export interface BlockFile {
  /** Temporary file, renamed to `path` once written. */
  readonly draft: string
  readonly path: string
  /** At most `blockBytesMax`. */
  readonly bytes: Uint8Array
  /** CID that the bytes must match; undefined if they are verified already. */
  readonly expected: string | undefined
}

export type WriteOutcome = 'written' | 'mismatch'
/** An outcome, or the error of the file system. */
export type WriteResult = WriteOutcome | { readonly message: string; readonly code: string }

interface Waiting {
  readonly file: BlockFile
  resolve(outcome: WriteOutcome): void
  reject(cause: Error): void
}

interface Message {
  readonly buffer: Uint8Array
  readonly callers: readonly Omit<Waiting, 'file'>[]
}

const idleMs = 60_000
/** Copying one message takes the main thread less than a millisecond. */
const [messageBytesMax, messageFilesMax] = [1024 * 1024, 128]
/** The thread has further work while the main thread handles a result. */
const messagesMax = 3

export class BlockWriter {
  #worker: Worker | undefined
  readonly #waiting: Waiting[] = []
  readonly #sent: Message[] = []
  #spareBuffers: Uint8Array[] = []
  #stopIdle = (): void => {}

  /** Whether the thread has started. It ends after some idle time. */
  get isRunning(): boolean {
    return this.#worker !== undefined
  }

  /** Rejects with the error of the file system. */
  write(file: BlockFile): Promise<WriteOutcome> {
    return new Promise((resolve, reject) => {
      if (this.#waiting.push({ file, resolve, reject }) === 1) setImmediate(() => this.#sendWaiting())
    })
  }

  #sendWaiting(): void {
    while (this.#waiting.length > 0 && this.#sent.length < messagesMax) this.#sendMessage()
  }

  #sendMessage(): void {
    const buffer = this.#spareBuffers.pop() ?? new Uint8Array(new SharedArrayBuffer(blockBytesMax))
    const files: BlockFile[] = []
    let filled = 0
    for (const { file } of this.#waiting) {
      const end = filled + file.bytes.length
      if (files.length === messageFilesMax || (files.length > 0 && end > messageBytesMax)) break
      // `set` is several times slower for shared memory, which it copies with atomic operations.
      const bytes = Buffer.from(buffer.buffer, filled, file.bytes.length)
      if (bytes.length > 0) bytes.fill(file.bytes)
      files.push({ ...file, bytes })
      filled = end
    }
    this.#sent.push({ buffer, callers: this.#waiting.splice(0, files.length) })
    this.#stopIdle()
    try {
      this.#worker ??= this.#start()
      this.#worker.ref()
      this.#worker.postMessage(files)
    } catch (error) {
      this.#fail(error as Error)
    }
  }

  #start(): Worker {
    const worker = new Worker(new URL('./block-writer-thread.ts', import.meta.url), {
      resourceLimits: { maxYoungGenerationSizeMb: 3 },
    })
    // A late event of an ended thread must not settle the blocks of its successor.
    worker.on('message', (results: readonly WriteResult[]) => {
      if (worker === this.#worker) this.#finishOldest(results)
    })
    worker.on('error', (error: Error) => {
      if (worker === this.#worker) this.#fail(error)
    })
    return worker
  }

  #finishOldest(results: readonly WriteResult[]): void {
    const { buffer, callers } = this.#sent.shift()!
    this.#spareBuffers.push(buffer)
    for (const [i, result] of results.entries()) {
      if (typeof result === 'string') callers[i]!.resolve(result)
      else callers[i]!.reject(Object.assign(new Error(result.message), { code: result.code }))
    }
    this.#sendWaiting()
    if (this.#sent.length > 0) return
    this.#worker?.unref()
    this.#stopIdle = realClock.after(idleMs, () => this.#stop())
  }

  #fail(error: Error): void {
    this.#stop()
    for (const { callers } of this.#sent.splice(0)) for (const { reject } of callers) reject(error)
    this.#sendWaiting()
  }

  #stop(): void {
    void this.#worker?.terminate()
    this.#worker = undefined
    this.#spareBuffers = []
  }
}
