// Compresses on threads of its own. The asynchronous functions of node:zlib use the thread pool that also reads files,
// and Brotli can occupy it for seconds.
//
// Files for waiting clients and variants for the cache have one thread each, so neither holds up the other. A thread
// starts with its first file and ends after some idle time.

import { Worker } from 'node:worker_threads'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { realClock } from '../../../base/io/clock.ts'
import type { Coding } from '../accept-encoding.ts'
import { type Compress, compressSync, type Effort } from '../compress.ts'

export interface Job {
  readonly bytes: Uint8Array
  readonly coding: Coding
  readonly effort: Effort
}

const idleMs = 10_000
/**
 * While the thread starts, the first visitor's page and style sheets are compressed without it. Otherwise pictures
 * would overtake them, and fill the link. Such a file takes a few milliseconds.
 */
const inline = { fileBytesMax: 128 * 1024, totalBytesMax: 512 * 1024 }

export function createCompressor(): Compress {
  const threads = { quick: createThread(), best: createThread() }
  const inTurn = createKeyedMutex()
  const run = (job: Job) => inTurn(job.effort, () => threads[job.effort](job))
  let quickAt = Number.NEGATIVE_INFINITY
  let inlineBytes = 0
  return async (bytes, coding, effort) => {
    if (effort === 'best') return run({ bytes, coding, effort })
    if (realClock.now() - quickAt > idleMs) {
      inlineBytes = 0
      // The thread starts for the scripts that follow a page. Their jobs report a failure.
      run({ bytes: new Uint8Array(), coding, effort }).catch(() => {})
    }
    quickAt = realClock.now()
    if (bytes.length > inline.fileBytesMax || inlineBytes + bytes.length > inline.totalBytesMax)
      return run({ bytes, coding, effort })
    inlineBytes += bytes.length
    return compressSync(bytes, coding, effort)
  }
}

/** The thread takes one job at a time. */
function createThread(): (job: Job) => Promise<Uint8Array> {
  let worker: Worker | undefined
  let stopIdle = (): void => {}
  return job =>
    new Promise((resolve, reject) => {
      stopIdle()
      worker ??= new Worker(new URL('./compression-worker.ts', import.meta.url), {
        resourceLimits: { maxYoungGenerationSizeMb: 3 },
      })
      const used = worker
      const fail = (error: Error): void => {
        worker = undefined
        reject(error)
      }
      const done = (compressed: Uint8Array): void => {
        used.off('error', fail).unref()
        stopIdle = realClock.after(idleMs, () => {
          worker = undefined
          void used.terminate()
        })
        resolve(compressed)
      }
      used.once('message', done).once('error', fail).ref()
      used.postMessage(job)
    })
}
