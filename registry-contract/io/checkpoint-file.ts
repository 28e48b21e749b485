// Stores the registry on disk, so that a start only needs the newest blocks from the chain.
//
// Faults are reported, not thrown, because the file can be rebuilt from the chain. After a failed write the pause
// until the next one grows.

import { createReadStream, existsSync } from 'node:fs'
import { backoffDelayMs } from '../../base/backoff.ts'
import { Fault, isFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import { readBytes, writeWhole } from '../../base/io/file.ts'
import type { Registry } from '../names/registry.ts'

/** Writing the checkpoint of a million names takes a second, and may take at most a fiftieth of the time. */
const writeShare = 50
/** After failures the time between two writes grows to 11 min, because a full disk seldom recovers quickly. */
const restFactorMax = 128
/** Two million names of at most 223 bytes, and as much again for edges, claims and the journal. */
const checkpointBytesMax = 1024 * 1024 * 1024

export interface CheckpointFile {
  read(): Promise<void>
  write(): Promise<void>
  /** Writes if it is time to. The registry must not change meanwhile. */
  writeIfDue(): Promise<void>
}

export interface CheckpointFileOptions {
  /** Nothing is stored without a file. */
  readonly file: string | undefined
  /** Minimum interval between successful writes. */
  readonly checkpointMs: number
  readonly clock: Pick<Clock, 'now'>
  readonly onFault: (fault: Fault) => void
  /** Called on the first successful write after failures. */
  readonly onRecovered?: () => void
}

export function createCheckpointFile(
  options: CheckpointFileOptions,
  registry: Pick<Registry, 'head' | 'checkpoint' | 'restore'> & Partial<Pick<Registry, 'revision'>>,
): CheckpointFile {
  const { file, clock } = options
  const stateOf = (): string => `${registry.head()?.hash} ${registry.revision?.()}`
  let kept: string | undefined
  let failures = 0
  let dueAt = clock.now() + options.checkpointMs
  const guarded = async (action: (file: string) => Promise<void>): Promise<void> => {
    try {
      if (file !== undefined) await action(file)
    } catch (error) {
      if (!isFault(error)) throw error
      const hint = 'The file is rebuilt from the chain. Check the disk.'
      const isDamaged = error.code === 'state/broken'
      options.onFault(isDamaged ? new Fault(error.code, `${file}: ${error.message}`, { hint }) : error)
    }
  }
  const write = (): Promise<void> =>
    guarded(async file => {
      const state = stateOf()
      if (registry.head() === undefined || state === kept) return
      const startedAt = clock.now()
      try {
        await writeWhole(file, registry.checkpoint())
        kept = state
        if (failures > 0) options.onRecovered?.()
        failures = 0
      } catch (error) {
        failures++
        throw error
      } finally {
        const restMs = backoffDelayMs(options.checkpointMs, failures, restFactorMax * options.checkpointMs)
        dueAt = clock.now() + Math.max(restMs, writeShare * (clock.now() - startedAt))
      }
    })
  return {
    write,
    writeIfDue: () => (clock.now() >= dueAt ? write() : Promise.resolve()),
    read: () =>
      guarded(async file => {
        const bytes = await readBytes(file, checkpointBytesMax)
        if (bytes === undefined) return
        registry.restore(bytes)
        kept = stateOf()
      }),
  }
}

/** The bytes of a stored checkpoint, for another edge. Fault `content/missing` without one. */
export function readCheckpoint(file: string): AsyncIterable<Uint8Array> {
  if (existsSync(file)) return createReadStream(file)
  throw new Fault('content/missing', 'The registry is not stored yet.')
}
