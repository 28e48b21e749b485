// A lock file: one process per data folder, since two would overwrite each other's state.
//
// The file contains the owner's process id and start time. After a crash the id may belong to another process, which
// has another start time. On systems without /proc, a live id alone counts as the owner. The file also contains the
// inode of the folder, because a copy of a running edge's folder has a lock that is not its own.
//
// `proper-lockfile` judges a lock by its age, and so takes it from a process that is alive but stalled.

import { link, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault, isFault, withoutFault } from '../fault.ts'
import { isAlive, isDiskFull, makeFolder, unreadable, unwritten } from './file.ts'
import { startInterval } from './interval.ts'
import { poll } from './poll.ts'

/** A service manager may restart an edge while the killed process is still exiting. */
const endingMs = 2000
const retryMs = 5000

type Unlock = () => Promise<void>

/**
 * Like `lockFolder`, but an edge also starts on a full disk, and writes the lock when there is space. Until then, the
 * exclusive locks of its databases stop a second edge.
 */
export async function lockEdgeFolder(folder: string): Promise<Unlock> {
  let unlock = await lockFolder(folder).catch(error => {
    if (!isFault(error, 'store/full')) throw error
    return undefined
  })
  if (unlock !== undefined) return unlock
  const lock = async (): Promise<void> => {
    unlock = await lockFolder(folder)
    stop()
  }
  const stop = startInterval(retryMs, lock, withoutFault)
  return async () => {
    stop()
    await unlock?.()
  }
}

/** Resolves to the function that removes the lock. Faults: state/*, config/unreadable, store/full. */
export async function lockFolder(folder: string): Promise<Unlock> {
  const file = join(folder, 'lock')
  try {
    await makeFolder(folder)
    const inode = `${(await stat(folder, { bigint: true })).ino}`
    const owner = `${process.pid} ${await startOf(process.pid)} ${inode}\n`
    await removeStaleLock(folder, file, inode)
    if (await createLock(file, owner)) return () => rm(file, { force: true })
  } catch (cause) {
    if (cause instanceof Fault) throw cause
    const isReadOnly = (cause as NodeJS.ErrnoException).code === 'EROFS'
    throw isDiskFull(cause) || isReadOnly ? unwritten(folder, cause) : unreadable(folder, cause)
  }
  throw new Fault('state/locked', `${folder} is in use by another process that started just now`)
}

/** Throws Fault state/locked if the owner of the lock is alive. */
async function removeStaleLock(folder: string, file: string, inode: string): Promise<void> {
  const text = await readLock(file)
  if (text === undefined) return
  let pid: number | undefined
  const hasEnded = await poll({ withinMs: endingMs, pauseMs: 50 }, async () => {
    pid = await liveOwner(text, inode)
    return pid === undefined
  })
  if (!hasEnded) throw new Fault('state/locked', `${folder} is in use by process ${pid}`)
  await rm(file, { force: true })
}

/** Returns the id of the process that uses the folder. */
export async function lockOwner(folder: string): Promise<number | undefined> {
  const text = await readLock(join(folder, 'lock'))
  return text === undefined ? undefined : liveOwner(text, `${(await stat(folder, { bigint: true })).ino}`)
}

function readLock(file: string): Promise<string | undefined> {
  return readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined
    throw error
  })
}

async function liveOwner(lock: string, inode: string): Promise<number | undefined> {
  const [pid = '', start = '', lockedInode = inode] = lock.trim().split(' ')
  return lockedInode === inode && (await isSameProcess(Number(pid), start)) ? Number(pid) : undefined
}

/** Writes a draft and links it into place, so that other processes never see a partial file. */
async function createLock(file: string, text: string): Promise<boolean> {
  const draft = `${file}.${process.pid}`
  try {
    await writeFile(draft, text)
    await link(draft, file)
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false
    throw error
  } finally {
    await rm(draft, { force: true })
  }
}

async function isSameProcess(pid: number, start: string): Promise<boolean> {
  if (!Number.isInteger(pid) || pid <= 0) return false
  return isAlive(pid) && (await startOf(pid)) === start
}

/** Returns field 22 of /proc/<pid>/stat, in clock ticks since boot; '-' without /proc, and 'ended' for a zombie. */
export async function startOf(pid: number): Promise<string> {
  try {
    const text = await readFile(`/proc/${pid}/stat`, 'utf8')
    // The second field is the name of the program in parentheses, which may contain spaces.
    const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
    // The first thread is a zombie while the others still hold the ports and files. Field 20 counts the threads.
    return /^[ZX]/.test(fields[0]!) && Number(fields[17]) <= 1 ? 'ended' : (fields[19] ?? '-')
  } catch {
    return '-'
  }
}
