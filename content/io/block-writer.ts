// Writes block files on a thread of its own while many blocks arrive.
//
// A block needs five file system calls of microseconds. The thread pool of Node.js wakes a thread for each, which costs
// up to a millisecond on busy processors. This thread gets all waiting blocks in one message. A single block is not
// worth a thread.

import { Worker } from 'node:worker_threads'
import { realClock } from '../../base/io/clock.ts'

export interface BlockFile {
  /** Temporary file, renamed to `path` once written. */
  readonly draft: string
  readonly path: string
  readonly bytes: Uint8Array
}

/** One entry per file of a message: the file system's error, if any. */
export type WriteResults = readonly ({ readonly message: string; readonly code: string } | undefined)[]

interface Waiting extends BlockFile {
  resolve(): void
  reject(cause: Error): void
}

const idleMs = 10_000
/** Copying one message takes the main thread about a millisecond. */
const [messageBytesMax, messageFilesMax] = [1024 * 1024, 128]

export interface BlockWriter {
  /** Whether the thread has started. It ends after some idle time. */
  isRunning(): boolean
  write(file: BlockFile): Promise<void>
}

export function createBlockWriter(): BlockWriter {
  let worker: Worker | undefined
  const waiting: Waiting[] = []
  let isBusy = false
  let stopIdle = (): void => {}

  const send = (): void => {
    let bytes = 0
    const count = waiting.findIndex(
      (file, i) => (bytes += file.bytes.length) > messageBytesMax || i === messageFilesMax,
    )
    const batch = waiting.splice(0, count === -1 ? waiting.length : Math.max(1, count))
    stopIdle()
    worker ??= new Worker(new URL('./block-writer-thread.ts', import.meta.url), {
      resourceLimits: { maxYoungGenerationSizeMb: 3 },
    })
    const used = worker
    isBusy = true
    const finish = (settle: (file: Waiting, i: number) => void): void => {
      isBusy = false
      batch.forEach(settle)
      if (waiting.length > 0) send()
    }
    const fail = (error: Error): void => {
      worker = undefined
      finish(file => file.reject(error))
    }
    const done = (results: WriteResults): void => {
      used.off('error', fail).unref()
      stopIdle = realClock.after(idleMs, () => {
        worker = undefined
        void used.terminate()
      })
      finish((file, i) => {
        const error = results[i]
        if (error === undefined) file.resolve()
        else file.reject(Object.assign(new Error(error.message), { code: error.code }))
      })
    }
    used.once('message', done).once('error', fail).ref()
    // Copies, because a block may be a part of a larger buffer, which would be sent as a whole.
    const files = batch.map(({ draft, path, bytes }) => ({ draft, path, bytes: new Uint8Array(bytes) }))
    used.postMessage(
      files,
      files.map(({ bytes }) => bytes.buffer),
    )
  }

  return {
    isRunning: () => worker !== undefined,
    write: file =>
      new Promise((resolve, reject) => {
        waiting.push({ ...file, resolve, reject })
        if (!isBusy) send()
      }),
  }
}
