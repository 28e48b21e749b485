// Watches files that may be replaced while the process runs: zone files, certificates. Reports each change once, when
// the file is complete.
//
// Files are checked at intervals. Notifications of the system would be faster, but they miss changes on network drives,
// through symbolic links, and in folders that are replaced as a whole.
//
// A file that is copied slowly is incomplete in between. It counts as complete when it no longer changes and no program
// has it open for writing. Where that is unknown, a longer pause decides.
//
// `chokidar` waits only for a constant size, and so reports half of a file whose copy has stalled.

import { open, stat } from 'node:fs/promises'
import { type Clock, realClock } from './clock.ts'
import { startInterval } from './interval.ts'
import type { Log } from './log.ts'
import { isOpenForWriting } from './open-for-writing.ts'

/** With many files the interval grows, so that checks stay below a few per cent of a core. */
const intervalMs = 200
/** While there is nothing to watch. */
const emptyIntervalMs = 2000
/** Pauses after which a file counts as complete if its writers are unknown. */
const pauseMs = 2000
/** The pause for a file that shrank or whose last line is incomplete. */
const suspiciousPauseMs = 30_000
const warnAfterMs = 60_000

interface Version {
  /** Differs between two versions of a file. */
  readonly id: string
  readonly size: number
  /** Whether the file was renamed or linked after it was written. */
  readonly isRenamed: boolean
}

interface WatchedFile {
  reported: Version
  latest: Version
  /** Whether the last line of the reported version was complete. */
  endedWithNewline: boolean
  changedAt: number
  isWarned: boolean
}

export interface FileWatch extends Disposable {
  /** Reports all files again, each as soon as it is complete. */
  reportAll(): void
  /** Whether the file has a change that is not reported yet. */
  isPending(file: string): boolean
}

/** Calls `onChange` with the path of each changed file. `files` may return another list at each check. */
export async function watchFiles(
  files: readonly string[] | (() => readonly string[]),
  onChange: (file: string) => void,
  log: Log,
  clock: Pick<Clock, 'after' | 'now'> = realClock,
): Promise<FileWatch> {
  const list = typeof files === 'function' ? files : () => files
  const watched = new Map<string, WatchedFile>()
  const check = async (): Promise<void> => {
    for (const file of list()) {
      const latest = await versionOf(file)
      const known = watched.get(file)
      if (known === undefined) {
        // A file that is being written now is reported when it is complete.
        const reported = (await isOpenForWriting(file)) === true ? absent : latest
        const endedWithNewline = await endsWithNewline(file)
        watched.set(file, { reported, latest, endedWithNewline, changedAt: clock.now(), isWarned: false })
      } else if (latest.id !== known.latest.id) {
        Object.assign(known, { latest, changedAt: clock.now(), isWarned: false })
      } else if (latest.id !== known.reported.id && (await isComplete(file, known, clock.now(), log))) {
        known.reported = latest
        known.endedWithNewline = await endsWithNewline(file)
        onChange(file)
      }
    }
  }
  await check()
  const logError = (err: unknown): void => log.error({ err }, 'checking files for changes failed')
  const pauseMs = (): number => (list().length === 0 ? emptyIntervalMs : Math.max(intervalMs, list().length))
  const end = startInterval(pauseMs, check, logError, clock)
  return {
    reportAll() {
      for (const file of watched.values()) file.reported = { ...file.reported, id: '' }
    },
    isPending: file => watched.get(file)?.latest.id !== watched.get(file)?.reported.id,
    [Symbol.dispose]: end,
  }
}

const absent: Version = { id: 'absent', size: 0, isRenamed: false }

async function versionOf(file: string): Promise<Version> {
  try {
    const { dev, ino, size, mtimeMs, ctimeMs } = await stat(file)
    return { id: [dev, ino, size, mtimeMs, ctimeMs].join(' '), size, isRenamed: ctimeMs > mtimeMs }
  } catch {
    return absent
  }
}

async function isComplete(file: string, known: WatchedFile, now: number, log: Log): Promise<boolean> {
  const quietMs = now - known.changedAt
  // A file that is being replaced may be absent for a moment.
  if (known.latest === absent) return quietMs >= pauseMs
  const isWritten = await isOpenForWriting(file)
  if (isWritten === true) {
    if (quietMs >= warnAfterMs && !known.isWarned) {
      known.isWarned = true
      log.warn({ file }, 'a changed file is not loaded: a program still has it open for writing')
    }
    return false
  }
  const isCut = known.endedWithNewline && !(await endsWithNewline(file))
  const isShorter = known.latest.size < known.reported.size
  // An aborted copy also leaves a shorter file with an incomplete last line.
  const isClosed = isWritten === false || known.latest.isRenamed
  const isSuspicious = isClosed ? isCut && isShorter : isCut || isShorter
  if (!isSuspicious) return isClosed || quietMs >= pauseMs
  if (quietMs >= pauseMs && !known.isWarned) {
    known.isWarned = true
    log.warn(
      { file, waitS: suspiciousPauseMs / 1000 },
      'a changed file looks truncated, so it is loaded only if it stays as it is',
    )
  }
  return quietMs >= suspiciousPauseMs
}

/** Also in UTF-16, where a line feed has two octets. */
async function endsWithNewline(file: string): Promise<boolean> {
  try {
    await using handle = await open(file)
    const { size } = await handle.stat()
    const { buffer } = await handle.read(Buffer.alloc(2), 0, 2, Math.max(0, size - 2))
    return buffer.includes(0x0a)
  } catch {
    return false
  }
}
