// Validates published zones on worker threads. A large zone takes seconds, which the thread that answers DNS cannot
// spare.
//
// Each validation has its own thread, which starts in about 100 ms; memory and time that a hostile zone uses end
// with it. There are two queues with one thread each. The fast queue gives a zone a few seconds. A zone that needs
// more starts again in the slow queue, so it delays only other slow zones.

import { Worker } from 'node:worker_threads'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import type { PublishedFiles, ValidationResult } from '../validate-publication.ts'

export interface QueueChoice {
  /** The zone was slow before: use the slow queue at once. */
  readonly isSlow: boolean
  /** Called when the zone enters the slow queue. */
  onSlow(): void
}

/** Never rejects. */
export type ValidateZone = (
  files: PublishedFiles,
  nowS: number,
  patience?: QueueChoice,
) => Promise<ValidationResult>

export interface QueueLimits {
  readonly quickMs: number
  readonly slowMs: number
  /** Capacity of the slow queue. Each publication holds files of up to zones.bytesMax. */
  readonly slowMax: number
}

const memoryMb = 512
const defaultLimits: QueueLimits = { quickMs: 5000, slowMs: 60_000, slowMax: 8 }
const defaultChoice: QueueChoice = { isSlow: false, onSlow: () => {} }

/** `signal` ends running validations. */
export function createZoneValidator(
  signal: AbortSignal,
  { quickMs, slowMs, slowMax }: QueueLimits = defaultLimits,
): ValidateZone {
  const inTurn = createKeyedMutex()
  let slowCount = 0
  return async (files, nowS, { isSlow, onSlow } = defaultChoice) => {
    const validate = (ms: number) => validateInWorker({ files, nowS }, ms, signal)
    const result = isSlow ? undefined : await inTurn('quick', () => validate(quickMs))
    if (result !== undefined) return result
    if (slowCount >= slowMax) return tooSlow('too many slow zones wait for validation')
    onSlow()
    slowCount++
    const late = await inTurn('slow', () => validate(slowMs)).finally(() => slowCount--)
    return late ?? tooSlow(`validation took longer than ${slowMs / 1000} s`)
  }
}

function tooSlow(why: string): ValidationResult {
  return { refusal: 'too slow', why }
}

/** Returns undefined if it takes longer than `timeoutMs`. */
function validateInWorker(
  workerData: { readonly files: PublishedFiles; readonly nowS: number },
  timeoutMs: number,
  signal: AbortSignal,
): Promise<ValidationResult | undefined> {
  if (signal.aborted) return Promise.resolve({ refusal: 'broken', why: 'validation was stopped' })
  return new Promise(resolve => {
    const worker = new Worker(new URL('./validation-worker.ts', import.meta.url), {
      workerData,
      resourceLimits: { maxOldGenerationSizeMb: memoryMb },
    })
    const end = (result: ValidationResult | undefined): void => {
      clearTimeout(timer)
      signal.removeEventListener('abort', stop)
      resolve(result)
      void worker.terminate()
    }
    const stop = (): void => end({ refusal: 'broken', why: 'validation was stopped' })
    const timer = setTimeout(end, timeoutMs, undefined)
    signal.addEventListener('abort', stop)
    worker.once('message', end)
    worker.once('error', (error: Error) =>
      end({ refusal: 'broken', why: `validation failed: ${error.message}` }),
    )
    worker.once('exit', () => end({ refusal: 'broken', why: 'the validation thread ended early' }))
  })
}
