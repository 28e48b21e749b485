// Files that are either complete or absent, even if the process or the machine stops during a write.
//
// New content is written to a temporary file beside the target, flushed, and renamed over it. Then the folder is
// flushed, because a power failure can undo a rename as well. The name of a temporary file contains the process id and
// a number, so that two writers of one file do not mix their content: the later one wins. A temporary file whose
// process stopped during a write stays behind; the first write into its folder by another process removes it. Rejected:
// one fixed temporary name per file, which leaves nothing behind but mixes the content of two processes (two
// deployments, tests that share compiled contracts).

import { createReadStream } from 'node:fs'
import { mkdir, open, readdir, readFile, rename, rm } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { fileText } from '../bytes.ts'
import { Fault } from '../fault.ts'

export interface Modes {
  /** Without a mode, the umask of the process decides. */
  readonly file?: number
  /** The mode applies only to folders that are created. */
  readonly folder?: number
}

/** Temporary files are named `<file>.<process>-<number>.half`. */
const temporaryName = /\.(\d+)-\d+\.half$/
let temporaryFiles = 0
/** Folders where this process removes, or has removed, temporary files of others. */
const cleanups = new Map<string, Promise<void>>()

/**
 * Replaces the file at `path` with `content`, which is on the disk when the promise resolves. Creates missing folders.
 * After a Fault (`store/full`, `state/unwritten`) the old file is unchanged. Parts of `content` are requested one by
 * one, as the disk accepts them.
 */
export async function writeWhole(
  path: string,
  content: string | Uint8Array | Iterable<Uint8Array>,
  modes: Modes = {},
): Promise<void> {
  const folder = dirname(resolve(path))
  const temporary = join(folder, `${basename(path)}.${process.pid}-${temporaryFiles++}.half`)
  try {
    await mkdir(folder, { recursive: true, mode: modes.folder })
    await cleanOnce(folder)
    const file = await open(temporary, 'w', modes.file)
    try {
      const isWhole = typeof content === 'string' || content instanceof Uint8Array
      for (const part of isWhole ? [content] : content) await file.writeFile(part)
      await file.sync()
    } finally {
      await file.close()
    }
    await rename(temporary, path)
    await syncFolder(folder)
  } catch (cause) {
    await rm(temporary, { force: true }).catch(() => {})
    throw unwritten(path, cause)
  }
}

/** Makes created, renamed and removed files in `folder` survive a power failure. */
export async function syncFolder(folder: string): Promise<void> {
  const handle = await open(folder, 'r')
  try {
    await handle.sync()
  } finally {
    await handle.close()
  }
}

export function isDiskFull(cause: unknown): boolean {
  return ['ENOSPC', 'EDQUOT'].includes((cause as NodeJS.ErrnoException).code ?? '')
}

/** `store/full` if the disk is full, which the operator can change; otherwise `state/unwritten`. */
export function unwritten(what: string, cause: unknown): Fault {
  if (!isDiskFull(cause)) {
    return new Fault('state/unwritten', `${what} cannot be written: ${(cause as Error).message}`, { cause })
  }
  return new Fault('store/full', `${what} cannot be written: the disk has no space left`, {
    cause,
    hint: 'Free some space on the disk.',
  })
}

const reasons: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file',
  ENOTDIR: 'there is no such file',
  EISDIR: 'is a folder, not a file',
  EEXIST: 'is a file, not a folder',
  EACCES: 'permission denied',
}

/** `config/unreadable`, in words for the user who named the file. */
export function unreadable(path: string, cause: unknown, hint?: string): Fault {
  const { code = '', message } = cause as NodeJS.ErrnoException
  const options = hint === undefined ? { cause } : { cause, hint }
  return new Fault('config/unreadable', `${path}: ${reasons[code] ?? message}`, options)
}

function cleanOnce(folder: string): Promise<void> {
  // A file that cannot be removed costs some disk space, nothing else.
  const cleaning = cleanups.get(folder) ?? clean(folder).catch(() => {})
  cleanups.set(folder, cleaning)
  return cleaning
}

/** Removes temporary files of ended processes. Those with our own id are older than our first write. */
async function clean(folder: string): Promise<void> {
  for (const name of await readdir(folder)) {
    const pid = Number(temporaryName.exec(name)?.[1] ?? 0)
    if (pid !== 0 && (pid === process.pid || !isAlive(pid))) await rm(join(folder, name), { force: true })
  }
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH'
  }
}

/** Reads a text file that a person wrote. Faults: `config/unreadable`, and `bytes/too-large` above `bytesMax`. */
export async function readTextFile(path: string, bytesMax = 4 * 1024 * 1024): Promise<string> {
  // A pipe or a device has no size, so the reading itself is limited. `end` is inclusive.
  const bytes = await buffer(createReadStream(path, { end: bytesMax })).catch(cause => {
    throw unreadable(path, cause)
  })
  if (bytes.length > bytesMax) throw new Fault('bytes/too-large', `${path} is larger than ${bytesMax} bytes`)
  return fileText(bytes)
}

/** Returns undefined if the file does not exist. Throws `state/broken` if it is not JSON, or `config/unreadable`. */
export async function readJson(path: string): Promise<unknown> {
  let content: string
  try {
    content = await readFile(path, 'utf8')
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw unreadable(path, cause)
  }
  try {
    return JSON.parse(content)
  } catch (cause) {
    throw new Fault('state/broken', `${path} does not contain JSON.`, { cause })
  }
}

/** Returns undefined if the file does not exist. Throws `config/unreadable` if it is too large or unreadable. */
export async function readBytes(path: string, bytesMax: number): Promise<Uint8Array | undefined> {
  try {
    const file = await open(path, 'r')
    try {
      const { size } = await file.stat()
      if (size > bytesMax)
        throw new Fault('config/unreadable', `${path} has ${size} bytes; the limit is ${bytesMax}.`)
      return await file.readFile()
    } finally {
      await file.close()
    }
  } catch (cause) {
    if (cause instanceof Fault) throw cause
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw unreadable(path, cause)
  }
}
