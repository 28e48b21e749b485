// A file with the state that an edge served last, so that it answers from that state at once after a start. If the
// file is unusable, the edge starts without it and finds the state again, unless the file is essential.
//
// Only one write runs at a time. Changes during a write cause one more write, and a failed write is repeated.

import { rename } from 'node:fs/promises'
import { batchRuns } from '../concurrency/batched-runs.ts'
import { Fault, isFault } from '../fault.ts'
import { realClock } from './clock.ts'
import { fileLimits, readJson, writeWhole } from './file.ts'
import type { Log } from './log.ts'

/** Maximum age of the file when only times have changed. */
const maxAgeMs = 600_000
const retryMs = 5000

export interface StateFile<T> {
  /** The state of an earlier run. */
  readonly restored: readonly T[]
  /** Writes the current state soon. */
  write(): void
  /**
   * Resolves when the state at the last `write` is on disk. Await it before confirming a change. Faults: store/full,
   * state/unwritten.
   */
  saved(): Promise<void>
  /** Writes the current state if the file is old. */
  touch(): void
  /** Resolves when the current state is on disk. */
  close(): Promise<void>
}

export interface StateCodec<T> {
  /** Undefined for an unknown format. */
  parse(json: unknown): readonly T[] | undefined
  /** The current state as JSON; called for each write. */
  text(): string
  /** Without it, the umask of the process decides. */
  readonly mode?: number
  /** Nothing else has this state. An unusable file is then a Fault: state/broken, config/unreadable. */
  readonly isEssential?: boolean
}

export async function openStateFile<T>(
  file: string,
  { parse, text, mode, isEssential }: StateCodec<T>,
  log: Log,
): Promise<StateFile<T>> {
  const json = await readJson(file, fileLimits.large).catch(error => {
    if (isEssential || !isFault(error)) throw error
    return 'broken'
  })
  const restored = json === undefined ? [] : parse(json)
  if (restored === undefined && isEssential) throw new Fault('state/broken', `${file} has an unknown format.`)
  if (restored === undefined) log.warn({ file }, 'the saved state cannot be used')
  let writtenAt = realClock.now()
  let last = Promise.resolve()
  let hasFailed = false
  let cancelRetry = (): void => {}
  const save = batchRuns(async () => {
    cancelRetry()
    writtenAt = realClock.now()
    try {
      await writeWhole(file, text(), mode === undefined ? {} : { file: mode })
      hasFailed = false
    } catch (error) {
      if (!hasFailed) log.warn({ what: String(error) }, 'saving the state failed')
      hasFailed = true
      cancelRetry = realClock.after(retryMs, write)
      throw error
    }
  })
  const write = (): void => {
    last = save()
    last.catch(() => {})
  }
  return {
    restored: restored ?? [],
    write,
    saved() {
      if (hasFailed) write()
      return last
    },
    touch() {
      if (realClock.now() - writtenAt >= maxAgeMs) write()
    },
    async close() {
      write()
      await last.catch(() => {})
      cancelRetry()
    },
  }
}

/**
 * Reads state that an operator may want to repair. If it is no JSON, or `parse` throws a Fault, the file is renamed to
 * `<file>.damaged`, and the result is that of `onDamaged`. A missing file gives undefined. Fault config/unreadable.
 */
export async function readOrSetAside<T>(
  file: string,
  parse: (json: unknown) => T,
  onDamaged: (cause: Fault) => T | Promise<T>,
): Promise<T | undefined> {
  try {
    const json = await readJson(file, fileLimits.large)
    return json === undefined ? undefined : parse(json)
  } catch (error) {
    if (!isFault(error) || error.code === 'config/unreadable') throw error
    // An edge must also start on a disk that accepts no change.
    await rename(file, `${file}.damaged`).catch(() => {})
    return onDamaged(error)
  }
}
