// Copies an SQLite file that another process has open (base/io/database.ts). Its lock keeps SQLite from doing that.
//
// A database and its write-ahead log, copied in this order, are consistent unless the log was reset in between,
// which changes its header (sqlite.org/fileformat.html#wal_reset). A busy database does that many times a second, so
// the copier then asks it to pause its checkpoints.

import { open, rm, writeFile } from 'node:fs/promises'
import { DatabaseSync } from 'node:sqlite'
import { Fault } from '../fault.ts'
import { delay } from './clock.ts'
import { copyFile } from './copy-file.ts'
import {
  checkStructure,
  isFull,
  pauseCheckMs,
  pauseFileOf,
  requireHeaders,
  suspicionFileOf,
} from './database.ts'
import { unlessMissing, unwritten } from './file.ts'
import { startInterval } from './interval.ts'

const attemptsMax = 10

/** Copies to a single file that has passed SQLite's check. Faults: state/locked, state/broken, store/full. */
export async function copyDatabase(from: string, to: string): Promise<void> {
  if (!(await tryCopy(from, to))) await copyPaused(from, to)
  try {
    await requireHeaders(to)
    using copy = new DatabaseSync(to)
    copy.exec('PRAGMA locking_mode = EXCLUSIVE; PRAGMA wal_checkpoint(TRUNCATE)')
    checkStructure(copy)
  } catch (cause) {
    if (isFull(cause)) throw unwritten(to, { code: 'ENOSPC' })
    throw new Fault(
      'state/broken',
      `the copy of ${from} failed its integrity check: ${(cause as Error).message}`,
      {
        hint: 'The file or one of the disks is damaged. Let the edge run for a minute, then run `inxt doctor`.',
        cause,
      },
    )
  }
}

/** Tells the edge that a copy of its database is damaged. Its own check may be a day away. */
export function reportSuspicion(path: string): Promise<void> {
  return writeFile(suspicionFileOf(path), '', { flag: 'wx' }).catch(() => {})
}

async function copyPaused(from: string, to: string): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const file = pauseFileOf(from)
  await rm(file, { force: true })
  const pause = stack.use(await open(file, 'wx'))
  stack.defer(() => rm(file, { force: true }))
  const renew = (): Promise<void> => pause.utimes(new Date(), new Date())
  stack.defer(startInterval(pauseCheckMs, renew, () => {}))
  for (let attempt = 1; attempt <= attemptsMax; attempt++) {
    await delay(pauseCheckMs)
    if (await tryCopy(from, to)) return
  }
  throw new Fault('state/locked', `${from} changes too fast to be copied`, {
    hint: 'Try again at a quieter time.',
  })
}

async function tryCopy(from: string, to: string): Promise<boolean> {
  const header = await logHeader(from)
  await copyFile(from, to)
  await rm(`${to}-wal`, { force: true })
  await copyFile(`${from}-wal`, `${to}-wal`).catch(unlessMissing)
  return header === (await logHeader(from))
}

async function logHeader(database: string): Promise<string> {
  await using file = await open(`${database}-wal`).catch(unlessMissing)
  return file === undefined ? '' : (await file.read(Buffer.alloc(32), 0, 32, 0)).buffer.toString('hex')
}
