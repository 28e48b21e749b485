// A file with the state that an edge served last, so that it answers from that state at once after a start. If the
// file is unusable, the edge starts without it and finds the state again.
//
// Only one write runs at a time. Changes during a write cause one more write.

import { isFault } from '../fault.ts'
import { realClock } from './clock.ts'
import { fileLimits, readJson, writeWhole } from './file.ts'
import type { Log } from './log.ts'

/** Maximum age of the file when only times have changed. */
const maxAgeMs = 600_000

export interface StateFile<T> {
  /** The state of an earlier run. */
  readonly restored: readonly T[]
  /** Writes the current state soon. */
  write(): void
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
}

export async function openStateFile<T>(
  file: string,
  { parse, text }: StateCodec<T>,
  log: Log,
): Promise<StateFile<T>> {
  const json = await readJson(file, fileLimits.large).catch(error => {
    if (!isFault(error)) throw error
    return 'broken'
  })
  const restored = json === undefined ? [] : parse(json)
  if (restored === undefined) log.warn({ file }, 'the saved state cannot be used')
  let writtenAt = realClock.now()
  let writing: Promise<void> | undefined
  let isStale = false
  const write = (): void => {
    isStale = true
    writing ??= (async () => {
      while (isStale) {
        isStale = false
        writtenAt = realClock.now()
        await writeWhole(file, text()).catch(error =>
          log.warn({ what: String(error) }, 'saving the state failed'),
        )
      }
      writing = undefined
    })()
  }
  return {
    restored: restored ?? [],
    write,
    touch() {
      if (realClock.now() - writtenAt >= maxAgeMs) write()
    },
    async close() {
      write()
      await writing
    },
  }
}
