// The entry point of the thread that saves the cache. Its only message asks it to stop, and it replies once stopped.

import { readFileSync } from 'node:fs'
import { uptime } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'
import { realClock } from '../../../base/io/clock.ts'
import { type OriginMemory, OriginState } from '../../proxy/origin-state.ts'
import { type BodyFilesOptions, createBodyFiles } from '../body-files.ts'
import { CacheSaver } from './cache-saver.ts'
import { RecordFiles, unlessFailed } from './record-files.ts'
import { SavedBodies } from './saved-bodies.ts'

export interface SaverData {
  readonly memory: OriginMemory
  readonly records: { readonly folder: string; readonly bytesMax: number }
  readonly bodies: BodyFilesOptions & { readonly savedIn: string }
}

// The priority stays normal, because this thread takes the lock of the cache.
const { memory, records, bodies } = workerData as SaverData
const { parts } = new OriginState(memory, { ...realClock, files: createBodyFiles(bodies) })
const boot = unlessFailed(() => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()) ?? ''
const saver = new CacheSaver(
  parts,
  new RecordFiles(records.folder, parts.saved, records.bytesMax),
  new SavedBodies(bodies.savedIn),
  () => ({ now: realClock.now(), date: Date.now(), boot, uptimeMs: 1000 * uptime() }),
)

parentPort!.on(
  'message',
  (limitMs: number) => void saver.stop(limitMs).then(() => parentPort!.postMessage('stopped')),
)
