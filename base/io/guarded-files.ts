// Files that root uses in the folder of another user, who can put a link in place of any name at any moment.
//
// Each name of a path is opened without following a link, from the handle of the folder before it. Node.js has no
// openat(2), so /proc/self/fd is used. Only root's links in root's folders are followed. Other users and systems use
// the path as it is.

import { constants, type Stats } from 'node:fs'
import { type FileHandle, lstat, mkdir, open, readdir, readlink, realpath, unlink } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { fileText, sizeText } from '../bytes.ts'
import { isFault } from '../fault.ts'
import { type Modes, unlessMissing, unreadable, unwritten, writeWhole } from './file.ts'

/** A named pipe would block without O_NONBLOCK. */
const entryFlags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK
const folderFlags = entryFlags | constants.O_DIRECTORY
/** systemd's folders for services. What root owns there, such as a restored backup, may come from a service. */
const ofServices = /^\/var\/(lib|cache)\/private$/
/** As in Linux. */
const linksMax = 40
const depthMax = 32

/** `path` has no link of another user, except perhaps as its last name. `folder` is undefined without a guard. */
type Action<T> = (path: string, folder: Stats | undefined) => Promise<T>

/** Returns undefined if there is no file. Fault config/unreadable. */
export async function readGuarded(
  file: string,
  bytesMax: number,
): Promise<{ readonly bytes: Buffer; readonly stats: Stats } | undefined> {
  try {
    return await withFile(file, async (handle, stats) => {
      if (stats.size > bytesMax) throw new Error(`is larger than the limit of ${sizeText(bytesMax)}`)
      const { buffer, bytesRead } = await handle.read(Buffer.alloc(stats.size))
      return { bytes: buffer.subarray(0, bytesRead), stats }
    })
  } catch (cause) {
    throw unreadable(file, cause)
  }
}

/** Like `readGuarded`. */
export async function readGuardedText(file: string, bytesMax: number): Promise<string | undefined> {
  const read = await readGuarded(file, bytesMax)
  return read && fileText(read.bytes)
}

/** Like `writeWhole`. By default, the file gets the owner of its folder. Faults: state/unwritten, store/full. */
export function writeGuarded(file: string, content: string | Uint8Array, modes: Modes): Promise<void> {
  const write: Action<void> = (path, owner) =>
    writeWhole(path, content, { ...(owner && { owner }), ...modes })
  return withPath(file, write, { makesFolders: true }).catch(failedAt(file))
}

/** Fault state/unwritten. */
export function removeGuarded(file: string): Promise<void> {
  return withPath(file, path => unlink(path))
    .catch(unlessMissing)
    .catch(failedAt(file))
}

/** Sets the time of a file that exists. Fault state/unwritten. */
export function touchGuarded(file: string): Promise<void> {
  return withFile(file, handle => handle.utimes(new Date(), new Date())).catch(failedAt(file))
}

/** Lets the owner of `folder` read and write all its files. Returns whether any changed. Fault state/unwritten. */
export function giveToOwner(folder: string): Promise<boolean> {
  return withPath(folder, async path => {
    await using handle = await open(path, folderFlags)
    return await give(handle, await handle.stat(), 0)
  }).catch(failedAt(folder))
}

async function give(handle: FileHandle, owner: Stats, depth: number): Promise<boolean> {
  const stats = await handle.stat()
  if (!stats.isDirectory() && (!stats.isFile() || isForeignHardLink(stats, owner))) return false
  const rights = stats.isDirectory() ? 0o700 : 0o600
  let isChanged = stats.uid !== owner.uid || (stats.mode & rights) !== rights
  if (isChanged) {
    await handle.chown(owner.uid, owner.gid)
    await handle.chmod((stats.mode & 0o777) | rights)
  }
  if (!stats.isDirectory() || depth === depthMax) return isChanged
  for (const name of await readdir(pathOf(handle))) {
    await using entry = await open(join(pathOf(handle), name), entryFlags).catch(error => {
      // A deleted file, a link, a socket.
      if (!['ENOENT', 'ELOOP', 'ENXIO'].includes(error.code)) throw error
      return undefined
    })
    if (entry !== undefined && (await give(entry, owner, depth + 1))) isChanged = true
  }
  return isChanged
}

function withFile<T>(
  file: string,
  use: (handle: FileHandle, stats: Stats) => Promise<T>,
): Promise<T | undefined> {
  return withPath(file, async (path, folder) => {
    await using handle = await open(path, entryFlags).catch(error => {
      throw error.code === 'ELOOP' ? refusedLink('it') : error
    })
    const stats = await handle.stat()
    if (!stats.isFile()) throw new Error('is not a regular file')
    if (folder !== undefined && isForeignHardLink(stats, folder))
      throw new Error('is a hard link to a file of another user. Replace it with a copy.')
    return await use(handle, stats)
  }).catch(unlessMissing)
}

async function withPath<T>(file: string, action: Action<T>, { makesFolders = false } = {}): Promise<T> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0)
    return action(await realpath(file).catch(() => file), undefined)
  const names = (await resolveRootsLinks(resolve(file))).split('/').slice(1)
  await using handles = new AsyncDisposableStack()
  let folder = handles.use(await open('/', folderFlags))
  let reached = '/'
  try {
    for (const name of names.slice(0, -1)) {
      const path = join(pathOf(folder), name)
      const entry = await lstat(path).catch(unlessMissing)
      // This only improves the error message: the flags refuse the link.
      if (entry?.isSymbolicLink()) throw refusedLink(join(reached, name))
      if (entry === undefined && makesFolders) {
        await mkdir(path)
        await folder.sync()
      }
      folder = handles.use(await open(path, folderFlags))
      reached = join(reached, name)
    }
    return await action(join(pathOf(folder), names.at(-1)!), await folder.stat())
  } catch (error) {
    const cause = (isFault(error) ? error.cause : error) as Error
    cause.message = cause.message.replaceAll(pathOf(folder), () => reached)
    throw cause
  }
}

/** Resolves the links in the first part of the path, which only root can change. */
async function resolveRootsLinks(path: string, links = 0): Promise<string> {
  const names = path.split('/')
  for (let count = 2; count <= names.length && links < linksMax; count++) {
    const start = names.slice(0, count).join('/')
    const stats = await lstat(start).catch(unlessMissing)
    if (stats?.uid !== 0) break
    if (stats.isSymbolicLink())
      return resolveRootsLinks(
        resolve(dirname(start), await readlink(start), ...names.slice(count)),
        links + 1,
      )
    const isSticky = (stats.mode & 0o1000) !== 0
    if (((stats.mode & 0o022) !== 0 && !isSticky) || ofServices.test(start)) break
  }
  return path
}

function pathOf(handle: FileHandle): string {
  return `/proc/self/fd/${handle.fd}`
}

function isForeignHardLink(file: Stats, folder: Stats): boolean {
  return file.nlink > 1 && file.uid !== folder.uid
}

function refusedLink(what: string): Error {
  return new Error(`${what} is a symbolic link that is not safe to follow. Remove it.`)
}

function failedAt(path: string): (cause: unknown) => never {
  return cause => {
    throw isFault(cause) ? cause : unwritten(path, cause)
  }
}
