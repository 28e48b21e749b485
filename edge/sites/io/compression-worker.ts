// The worker thread of compression-threads.ts: compresses one file after the other.

import { parentPort } from 'node:worker_threads'
import { lowerThreadPriority } from '../../../base/io/thread-priority.ts'
import { compressSync } from '../compress.ts'
import type { Job } from './compression-threads.ts'

// Where cores are few, answers come first.
lowerThreadPriority(10)

parentPort!.on('message', ({ bytes, coding, effort }: Job) => {
  const compressed = new Uint8Array(compressSync(bytes, coding, effort))
  parentPort!.postMessage(compressed, [compressed.buffer])
})
