// Removes the types from TypeScript modules of functions, by the parser of Node.js, on a thread that has limits.
//
// As in Node.js, only syntax that can be removed is possible: no enums, no namespaces with values.

import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { createKeyedMutex } from '../../../../base/concurrency/keyed-mutex.ts'
import { Fault } from '../../../../base/fault.ts'
import type { StripTypes } from '../../../../services/function-files/load-program.ts'

const timeoutMs = 10_000
const heapMbMax = 256

const inTurn = createKeyedMutex()

/** Handles one site at a time, so that untrusted code never takes more than one thread. */
export const stripTypes: StripTypes = sources => inTurn('all', () => stripAll(sources))

async function stripAll(sources: ReadonlyMap<string, string>): Promise<ReadonlyMap<string, string>> {
  const thread = new Worker(new URL('./strip-types-worker.ts', import.meta.url), {
    workerData: sources,
    resourceLimits: { maxOldGenerationSizeMb: heapMbMax },
  })
  try {
    const [stripped] = await once(thread, 'message', { signal: AbortSignal.timeout(timeoutMs) })
    return stripped
  } catch (cause) {
    const { name, message } = cause as Error
    const what = name === 'AbortError' ? `reading the TypeScript took more than ${timeoutMs} ms` : message
    throw new Fault('config/invalid', what, { cause })
  } finally {
    await thread.terminate()
  }
}
