// The worker thread of zone-reader.ts: reads zone files one after the other.
//
// It runs with a lower priority than the threads that answer queries, where the system supports that per thread.

import { parentPort } from 'node:worker_threads'
import { isFault } from '../../../base/fault.ts'
import { lowerThreadPriority } from '../../../base/io/thread-priority.ts'
import { readVersion } from './load-zone-file.ts'
import type { ReadRequest, ReadResponse } from './zone-reader.ts'

// When cores are scarce, this thread gets a third of the CPU time of the serving thread.
lowerThreadPriority(5)

parentPort?.on('message', ({ id, zone, known }: ReadRequest) =>
  parentPort?.postMessage(responseFor(id, zone, known)),
)

function responseFor(id: number, zone: ReadRequest['zone'], known: string | undefined): ReadResponse {
  try {
    return { id, version: readVersion(zone, known) }
  } catch (error) {
    if (!isFault(error)) throw error
    return { id, fault: { code: error.code, message: error.message } }
  }
}
