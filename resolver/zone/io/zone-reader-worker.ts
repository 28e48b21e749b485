// The worker thread of zone-reader.ts: reads zone files one after the other.
//
// It runs with a lower priority than the threads that answer queries, where the system supports that per thread.

import { setPriority } from 'node:os'
import { parentPort } from 'node:worker_threads'
import { isFault } from '../../../base/fault.ts'
import { readVersion } from './load-zone-file.ts'
import type { ReadRequest, ReadResponse } from './zone-reader.ts'

/** A third of the CPU share of the serving thread when cores are scarce. */
const niceness = 5

// On Linux this affects the calling thread only; elsewhere it would affect the whole process.
if (process.platform === 'linux') setPriority(niceness)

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
