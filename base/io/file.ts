// Files that are either complete or absent, even if the process or the machine stops during a write.
//
// New content is written to a temporary file beside the target, flushed, and renamed over it. Then the folder is
// flushed, because a power failure can undo a rename as well. The name of a temporary file contains the process id and
// a number, so that two writers of one file do not mix their content: the later one wins. A temporary file whose
// process stopped during a write stays behind; the first write into its folder by another process removes it. Rejected:
// one fixed temporary name per file, which leaves nothing behind but mixes the content of two processes (two
// deployments, tests that share compiled contracts).
//
// `write-file-atomic` takes no stream, does not flush the folder, and follows a link in place of the target.

import { constants, type Stats, statSync } from 'node:fs'
import { mkdir, open, readdir, rename, rm, unlink } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { getSystemErrorMessage } from 'node:util'
import { fileText, sizeText } from '../bytes.ts'
import { Fault, type FaultCode } from '../fault.ts'
import { thisPlatform } from './platform.ts'

export interface Modes {
  /** Without a mode, the umask of the process decides. */
  readonly file?: number
  /** Whether the umask is not applied to `file`. */
  readonly isExact?: true
  /** Mode for newly created folders. */
  readonly folder?: number
  /**
   * Root writes into the folder of a user who must read the file. All may read it, with any umask, and a link that the
   * user has put in place of the temporary file is not followed.
   */
  readonly forOtherUser?: true
  /** Only root can give a file away. */
  readonly owner?: { readonly uid: number; readonly gid: number }
}

/** Temporary files are named `<file>.<process>-<number>.half`. */
const temporaryName = /\.(\d+)-\d+\.half$/
let temporaryFiles = 0
/** Root also writes into the folder of an edge, whose user can make links there. */
const withoutLink = constants.O_WRONLY | constants.O_CREAT | constants.O_TRUNC | constants.O_NOFOLLOW
/** Folders where this process removes, or has removed, temporary files of others. */
const cleanups = new Map<string, Promise<void>>()

/**
 * Replaces the file at `path` with `content`, which is on the disk when the promise resolves. Creates missing folders.
 * After a Fault (`store/full`, `state/unwritten`) the old file is unchanged. Parts of `content` are requested one by
 * one, as the disk accepts them.
 */
export async function writeWhole(
  path: string,
  content: string | Uint8Array | Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  modes: Modes = {},
): Promise<void> {
  const folder = dirname(resolve(path))
  const temporary = temporaryFileFor(resolve(path))
  try {
    await makeFolder(folder, modes.folder)
    await cleanOnce(folder)
    const file = await open(temporary, modes.forOtherUser || modes.owner ? 'wx' : withoutLink, modes.file)
    try {
      if (modes.forOtherUser) await file.chmod(0o644)
      if (modes.owner) await file.chown(modes.owner.uid, modes.owner.gid)
      if (modes.isExact) await file.chmod(modes.file!)
      const isWhole = typeof content === 'string' || content instanceof Uint8Array
      for await (const part of isWhole ? [content] : content) await file.writeFile(part)
      await file.sync()
    } finally {
      await file.close()
    }
    await renameWhole(temporary, path)
  } catch (cause) {
    // `rm` would descend into a folder that another user puts there after its first look.
    await unlink(temporary).catch(() => {})
    throw cause instanceof Fault ? cause : unwritten(path, cause)
  }
}

/** Returns an unused name beside `path`. A later process removes a file that is left behind under that name. */
export function temporaryFileFor(path: string): string {
  return `${path}.${process.pid}-${temporaryFiles++}.half`
}

/** Replaces `path` with a flushed file of the same folder. Faults: store/full, state/unwritten. */
export async function renameWhole(temporary: string, path: string): Promise<void> {
  try {
    await rename(temporary, path)
    await syncFolder(dirname(resolve(path)))
  } catch (cause) {
    throw unwritten(path, cause)
  }
}

/**
 * Creates a file that only its owner can read, and that is on the disk when the promise resolves. Throws the errors of
 * the file system, such as `EEXIST`: nothing is replaced.
 */
export async function writeNewSecret(path: string, content: string | Uint8Array): Promise<void> {
  const file = await open(path, 'wx', 0o600)
  try {
    await file.writeFile(content)
    await file.sync()
  } catch (cause) {
    // A partial file would block the next attempt.
    await rm(path, { force: true }).catch(() => {})
    throw cause
  } finally {
    await file.close()
  }
  await syncFolder(dirname(path))
}

/** Creates `folder` and its missing parents so that they survive a power failure. Returns whether it was missing. */
export async function makeFolder(folder: string, mode?: number): Promise<boolean> {
  const first = await mkdir(resolve(folder), { recursive: true, mode })
  if (first === undefined) return false
  for (let made = resolve(folder); made.length >= first.length; made = dirname(made))
    await syncFolder(dirname(made))
  return true
}

/** Makes created, renamed and removed files in `folder` survive a power failure. */
export async function syncFolder(folder: string): Promise<void> {
  if (!thisPlatform.flushesFolders) return
  await using handle = await open(folder, 'r')
  await handle.sync()
}

export const isSystemError = (error: unknown): error is NodeJS.ErrnoException =>
  error instanceof Error && 'syscall' in error

/** For `catch`: a missing file gives undefined. */
export function unlessMissing(error: unknown): undefined {
  if (!isSystemError(error) || error.code !== 'ENOENT') throw error
  return undefined
}

export function isDiskFull(cause: unknown): boolean {
  return ['ENOSPC', 'EDQUOT'].includes((cause as NodeJS.ErrnoException).code ?? '')
}

const fullDiskHint = 'Free some space on the disk. If it has some, check its inodes (`df -i`) and quotas.'
const brokenDiskHint =
  'Read the kernel log (`dmesg`). Repair or replace a failing disk, and mount it for writing.'

/** Returns the cause of a failed write, without a path, and the advice that fits it. */
export function describeWriteError(cause: unknown): { code: FaultCode; reason: string; hint?: string } {
  if (isDiskFull(cause))
    return { code: 'store/full', reason: 'the disk has no space left', hint: fullDiskHint }
  const { code = '', errno = 0, message } = cause as NodeJS.ErrnoException
  const reason = errno < 0 ? `${code}: ${getSystemErrorMessage(errno)}` : message
  if (['EROFS', 'EIO'].includes(code)) return { code: 'state/unwritten', reason, hint: brokenDiskHint }
  const isDenied = ['EACCES', 'EPERM'].includes(code)
  const hint = 'Check the owner, the permissions and the attributes of the folder.'
  return { code: 'state/unwritten', reason, ...(isDenied && { hint }) }
}

/** `store/full` if the disk is full, which the operator can change; otherwise `state/unwritten`. */
export function unwritten(what: string, cause: unknown): Fault {
  const { code, reason, hint } = describeWriteError(cause)
  return new Fault(code, `${what} cannot be written: ${reason}`, { cause, hint })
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
  const ifDenied =
    code === 'EACCES' ? 'Check its permissions. On a server, run the command with sudo.' : undefined
  return new Fault('config/unreadable', `${path}: ${reasons[code] ?? message}`, {
    cause,
    hint: code === 'EIO' ? brokenDiskHint : (hint ?? ifDenied),
  })
}

function cleanOnce(folder: string): Promise<void> {
  // A file that cannot be removed costs some disk space, nothing else.
  return cleanups.getOrInsertComputed(folder, () => clean(folder).catch(() => {}))
}

/** Removes temporary files of dead processes. Files with our own pid predate our first write. */
async function clean(folder: string): Promise<void> {
  for (const name of await readdir(folder)) {
    const pid = Number(temporaryName.exec(name)?.[1] ?? 0)
    if (pid !== 0 && (pid === process.pid || !isAlive(pid)))
      await unlink(join(folder, name)).catch(unlessMissing)
  }
}

export function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH'
  }
}

/** The largest files that commands read, in bytes. docs/reference/limits.md lists the files of each kind. */
export const fileLimits = {
  /** A passphrase or a key. */
  secret: 4096,
  /** A file that a person writes. */
  text: 1024 * 1024,
  /** A file that inxt has written. */
  json: 16 * 1024 * 1024,
  /** A zone, or a file that grows with the network. V8 has no strings of more than 512 MiB. */
  large: 500 * 1024 * 1024,
} as const

/** Returns the text of a file that a person wrote. Fault `config/unreadable`. */
export async function readTextFile(
  path: string,
  bytesMax: number = fileLimits.text,
  hint?: string,
): Promise<string> {
  return fileText(await readWholeFile(path, bytesMax, hint))
}

/** Like `readTextFile`, but returns undefined if the file does not exist. */
export async function readOptionalText(
  path: string,
  bytesMax: number = fileLimits.text,
): Promise<string | undefined> {
  const bytes = await readBytes(path, bytesMax)
  return bytes && fileText(bytes)
}

/** Returns undefined if the file does not exist. Throws `state/broken` if it is not JSON, or `config/unreadable`. */
export async function readJson(path: string, bytesMax: number = fileLimits.json): Promise<unknown> {
  const text = await readOptionalText(path, bytesMax)
  try {
    return text === undefined ? undefined : JSON.parse(text)
  } catch (cause) {
    throw new Fault('state/broken', `${path} does not contain JSON.`, { cause })
  }
}

/** Like `readWholeFile`, but returns undefined if the file does not exist. */
export function readBytes(path: string, bytesMax: number): Promise<Buffer | undefined> {
  return readWholeFile(path, bytesMax).catch((error: Fault) => {
    if (errorCodeOf(error) !== 'ENOENT') throw error
    return undefined
  })
}

/** For periodic checks, where the thread pool would cost two wake-ups, and a missing file a stack trace. */
export function statIfPossible(path: string): Stats | undefined {
  try {
    return statSync(path, { throwIfNoEntry: false })
  } catch {
    return undefined
  }
}

/** Returns the system's code, such as `EISDIR`, for a Fault of the functions that read. */
export function errorCodeOf({ cause }: Error): string | undefined {
  return (cause as NodeJS.ErrnoException | undefined)?.code
}

/** Throws `config/unreadable` if the file is missing, unreadable or too large. `hint` is for the first two. */
export async function readWholeFile(path: string, bytesMax: number, hint?: string): Promise<Buffer> {
  try {
    await using file = await open(path, 'r')
    const stats = await file.stat()
    if (stats.size > bytesMax) throw tooLarge(path, bytesMax)
    // Pipes and devices have no size.
    if (stats.isFile()) return await file.readFile()
    return await collect(file.createReadStream({ autoClose: false }), path, bytesMax)
  } catch (cause) {
    throw cause instanceof Fault ? cause : unreadable(path, cause, hint)
  }
}

/** Fault `config/unreadable` above the limit. */
export async function readStandardInput(bytesMax: number): Promise<Buffer> {
  return collect(process.stdin, 'standard input', bytesMax)
}

async function collect(source: AsyncIterable<Buffer>, name: string, bytesMax: number): Promise<Buffer> {
  const parts: Buffer[] = []
  let bytes = 0
  for await (const part of source) {
    bytes += part.length
    if (bytes > bytesMax) throw tooLarge(name, bytesMax)
    parts.push(part)
  }
  return Buffer.concat(parts)
}

export function tooLarge(name: string, bytesMax: number): Fault {
  return new Fault('config/unreadable', `${name} is larger than the limit of ${sizeText(bytesMax)}`, {
    hint: 'Check that this is the right file, or make it smaller.',
  })
}
