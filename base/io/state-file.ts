// A JSON file with state that an edge keeps in memory. It has a checksum, and damaged-files.ts handles its damage.
//
// Only one write runs at a time. Changes during a write cause one more write, and a failed write is repeated.

import { resolve } from 'node:path'
import { parseChecksummed, withChecksum } from '../checksummed-json.ts'
import { batchRuns } from '../concurrency/batched-runs.ts'
import { Fault, isFault, withoutFault } from '../fault.ts'
import { realClock } from './clock.ts'
import { DamagedFiles } from './damaged-files.ts'
import { errorCodeOf, fileLimits, readOptionalText, writeWhole } from './file.ts'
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
  /** File mode; by default determined by the umask. */
  readonly mode?: number
  /** Policy of the data folder. Without it, the file is rebuildable. */
  readonly damage?: DamagedFiles
}

export const mirrorOf = (file: string): string => `${file}.mirror`

/** Faults for an irreplaceable file: config/unreadable, state/unwritten, store/full. */
export async function openStateFile<T>(path: string, codec: StateCodec<T>, log: Log): Promise<StateFile<T>> {
  const { parse, text, mode, damage = DamagedFiles.ofCaches(log) } = codec
  const file = resolve(path)
  const restored = await readState(file, parse, damage).catch(error => {
    if (!isFault(error) || damage.classOf(file) !== 'rebuildable') throw error
    log.warn({ file, what: error.message }, 'the saved state cannot be read')
    return undefined
  })
  let writtenAt = realClock.now()
  let last = Promise.resolve()
  let hasFailed = false
  let cancelRetry = (): void => {}
  const save = batchRuns(async () => {
    cancelRetry()
    writtenAt = realClock.now()
    try {
      await writeState(file, text(), damage, mode)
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
  const unwatch = watchState(file, damage, save)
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
      unwatch()
      write()
      await last.catch(() => {})
      cancelRetry()
    },
  }
}

/** Returns undefined for a missing file, and a Fault for a damaged one. Throws Fault config/unreadable. */
export async function checkState<T>(
  file: string,
  parse: (json: unknown) => T | undefined,
): Promise<{ readonly state: T; readonly text: string } | Fault | undefined> {
  try {
    const text = await readOptionalText(file, fileLimits.large)
    if (text === undefined) return undefined
    const state = parse(parseChecksummed(text))
    return state === undefined ? new Fault('state/broken', 'its format is unknown') : { state, text }
  } catch (error) {
    if (!isFault(error) || (error.code === 'config/unreadable' && errorCodeOf(error) !== 'EIO')) throw error
    return error
  }
}

/** Like `checkState`, but reads the mirror of a file that is missing or damaged. */
export const checkMirrored: typeof checkState = async (file, parse) => {
  const first = await checkState(file, parse)
  return first === undefined || isFault(first) ? ((await checkState(mirrorOf(file), parse)) ?? first) : first
}

/**
 * Returns undefined for a missing file, and for a damaged one, which is set aside. `parse` refuses a format with
 * undefined or a Fault. Faults: config/unreadable, and those of `DamagedFiles.setAside`.
 */
export async function readState<T>(
  path: string,
  parse: (json: unknown) => T | undefined,
  damage: DamagedFiles,
): Promise<T | undefined> {
  const file = resolve(path)
  const copies = copiesOf(file, damage)
  const found = await Promise.all(copies.map(copy => checkState(copy, parse)))
  const [good] = found.flatMap(one => (one === undefined || isFault(one) ? [] : one))
  const fault = found.find(one => isFault(one))
  if (good === undefined) {
    if (fault !== undefined) await damage.setAside(file, fault.message)
    if (isFault(found[1])) await damage.setAside(mirrorOf(file), found[1].message, new Map())
    return undefined
  }
  for (const [i, one] of found.entries()) {
    if (isFault(one)) await damage.setAside(copies[i]!, one.message, new Map())
    else if (one?.text === good.text) continue
    await writeWhole(copies[i]!, good.text, { file: 0o600 }).catch(withoutFault)
  }
  return good.state
}

/** Faults: store/full, state/unwritten. */
export async function writeState(
  file: string,
  json: string,
  damage: DamagedFiles,
  mode?: number,
): Promise<void> {
  const text = withChecksum(json)
  for (const copy of copiesOf(resolve(file), damage))
    await writeWhole(copy, text, mode === undefined ? {} : { file: mode })
}

/** Calls `rewrite` if the file is damaged or deleted while its state is in memory. Returns a function to stop. */
export function watchState(file: string, damage: DamagedFiles, rewrite: () => Promise<void>): () => void {
  const ends = copiesOf(resolve(file), damage).map(copy =>
    damage.watch(copy, async isDeleted => {
      if (!isDeleted && !isFault(await checkState(copy, json => json))) return
      await rewrite()
      damage.noteRepaired(copy)
    }),
  )
  return () => {
    for (const end of ends) end()
  }
}

const copiesOf = (file: string, damage: DamagedFiles): string[] =>
  damage.classOf(file) === 'mirrored' ? [file, mirrorOf(file)] : [file]
