// Returns unused memory to the system. V8 collects garbage only when a thread allocates, and glibc keeps freed pages.

import { setTimeout } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { loadAddOn } from './native-addon.ts'

/** The add-on of native/memory.cc. */
interface NativeMemory {
  setThresholds(mmapBytes: number, trimBytes: number): void
  trim(): void
}

const mib = 1024 * 1024
/** Time in which the threads of a process load their code. */
const startMs = 6000
const trimIntervalMs = 10_000
/** Time that another thread of V8 gets to free the buffers that a collection has found. */
const sweepMs = 50

let native: NativeMemory | undefined
let collect: NodeJS.GCFunction | undefined

/** After one large buffer, glibc would keep up to 64 MiB at the end of each arena, and all free pages within it. */
export function releaseFreedMemory(): void {
  native = loadAddOn<NativeMemory>('memory')
  if (native === undefined) return
  // `trim` cannot reach the end of another thread's arena, where the start would leave megabytes of its garbage.
  native.setThresholds(4 * mib, mib / 8)
  // Afterwards, blocks stay below both thresholds, so that their memory is reused without page faults.
  void setTimeout(startMs, undefined, { ref: false }).then(() => native?.setThresholds(4 * mib, 16 * mib))
  setInterval(native.trim, trimIntervalMs).unref()
}

/** Also shrinks the young generation and returns the pooled pages, in a pause several times that of `freeBuffers`. */
export function collectAllGarbage(): void {
  runCollector({ type: 'major', flavor: 'last-resort' })
}

/** Frees large buffers that have just become garbage. Pauses the thread for one collection. */
export async function freeBuffers(): Promise<void> {
  runCollector()
  await setTimeout(sweepMs)
  native?.trim()
}

function runCollector(options?: NodeJS.GCOptions): void {
  if (collect === undefined) {
    // The flag belongs to the process. It stays set, because another thread may be between these two lines.
    setFlagsFromString('--expose-gc')
    collect = runInNewContext('gc') as NodeJS.GCFunction
  }
  if (options === undefined) collect()
  else collect(options)
}
