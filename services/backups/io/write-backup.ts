// Writes everything that an edge needs on another machine into one archive. The edge may run, in another process.
//
// Blocks and volumes go straight into the archive. The other files change, and are first copied beside it. The blocks
// are read before and after that copy, so that it names no block that the archive lacks. In a private network, blocks
// that nothing refers to are left out.

import { existsSync, type Stats } from 'node:fs'
import * as fs from 'node:fs/promises'
import { dirname, join, relative, resolve } from 'node:path'
import { Fault, isFault } from '../../../base/fault.ts'
import { copyDatabase, reportSuspicion } from '../../../base/io/copy-database.ts'
import { copyFile } from '../../../base/io/copy-file.ts'
import {
  isAlive,
  isDiskFull,
  isSystemError,
  syncFolder,
  unlessMissing,
  unreadable,
  unwritten,
} from '../../../base/io/file.ts'
import { inventoryFolder } from '../../../base/io/file-inventory.ts'
import { type SettingName, type Settings, settingDefinitions } from '../../../config/all-settings.ts'
import { blockBytesMax } from '../../../content/dag/block.ts'
import { parseCid, verifies } from '../../../content/dag/cid.ts'
import { spareBytes } from '../../../content/io/disk-space.ts'
import { labelOfTenure } from '../../tenures.ts'
import { classOfFile, isBackedUp } from '../data-files.ts'
import {
  type AddFile,
  type ArchiveKeys,
  fileOf,
  type Manifest,
  manifestName,
  readArchive,
  standardStream,
  type WritePart,
  writeArchive,
} from './archive.ts'
import { backupParts } from './feature-backups.ts'
import { type MissingParts, missingParts, referencedBlocks } from './missing-parts.ts'
import { openScratchFolder } from './scratch-folder.ts'

/** All paths are absolute. */
export interface BackupSource {
  readonly data: string
  readonly config: string
  readonly settings: Settings
  /** Whether to include the files of sites. */
  readonly hasContent: boolean
  /** Folder with the operator's overrides of the systemd unit. */
  readonly dropIns?: string | undefined
  readonly keys?: ArchiveKeys
  /** Allows a file in the data folder, and a backup without the parts that only root can read. */
  readonly isForPartner?: boolean
}

export interface Backup extends MissingParts {
  readonly file: string
  readonly bytes: number
  /** Applications whose volumes are in the backup. */
  readonly volumes: readonly string[]
}

/** Throws Fault store/full unless this many more bytes fit. */
type RequireRoom = (bytes: number) => Promise<void>

const shards = join('blocks', 'shards')
const draftName = /^\.inxt-backup-(\d+)-/
const wholeBytesMax = 1024 * 1024

export const isInside = (folder: string, path: string): boolean => !/^\.\.(\/|$)/.test(relative(folder, path))

/** Returns the settings that name a file or a folder, with their values. */
export function pathSettings(settings: Settings): (readonly [name: SettingName, path: string])[] {
  return (Object.keys(settingDefinitions) as SettingName[])
    .filter(name => settingDefinitions[name].unit === 'path' && settings[name] !== '')
    .map(name => [name, `${settings[name]}`])
}

/** The file appears, or replaces an earlier one, when it is on the disk and has been read back. */
export async function writeBackup(
  file: string,
  source: BackupSource,
  fileIfIncomplete = file,
): Promise<Backup> {
  const folder = dirname(file)
  try {
    if (!source.isForPartner) await requirePlace(file, source.data)
    await using stack = new AsyncDisposableStack()
    await removeDrafts(folder)
    const stage = await fs.mkdtemp(join(folder, `.inxt-backup-${process.pid}-`))
    stack.defer(() => fs.rm(stage, { recursive: true, force: true }))
    const requireRoom = await guardDisk(file, source.data)
    const draft = join(stage, 'archive')
    await using output = await fs.open(draft, 'wx', 0o600)
    await writeArchive(
      part => requireRoom(part.length).then(() => output.writeFile(part)),
      async add => void (await addAll(add, source, join(stage, 'copies'), requireRoom)),
      source.keys,
    )
    await output.sync()
    const { volumes, without, lost } = await readArchive({ path: draft, keys: source.keys })
    const { size: bytes } = await output.stat()
    const target = lost.length > 0 ? fileIfIncomplete : file
    await fs.rename(draft, target)
    await syncFolder(folder)
    return { file: target, bytes, volumes: volumes.map(({ tenure }) => labelOfTenure(tenure)), without, lost }
  } catch (error) {
    throw explained(error, file, source)
  }
}

/** After a failure, the stream lacks its end, so that no restore accepts it. */
export async function streamBackup(write: WritePart, source: BackupSource): Promise<Backup> {
  using scratch = await openScratchFolder()
  let bytes = 0
  let manifest: Manifest | undefined
  await writeArchive(
    part => {
      bytes += part.length
      return write(part)
    },
    async add => {
      manifest = await addAll(add, source, join(scratch.path, 'copies'), scratch.requireRoom)
    },
    source.keys,
  ).catch(error => Promise.reject(explained(error, 'the backup', source)))
  const { volumes, without, lost } = manifest!
  return {
    file: standardStream,
    bytes,
    volumes: volumes.map(({ tenure }) => labelOfTenure(tenure)),
    without,
    lost,
  }
}

function explained(error: unknown, file: string, { data }: BackupSource): unknown {
  if (!isSystemError(error)) return error
  const isRead = error.code === 'EACCES' && error.path !== undefined && isInside(data, error.path)
  return isRead ? unreadable(error.path!, error, 'Run the command with sudo.') : unwritten(file, error)
}

async function requirePlace(file: string, data: string): Promise<void> {
  if (isInside(await fs.realpath(data), await fs.realpath(dirname(file)))) {
    throw new Fault('input/invalid', `${file} is in the data folder, and would be lost with it.`, {
      hint: 'Specify a file in another folder.',
    })
  }
  if ((await fs.lstat(file).catch(unlessMissing))?.isFile() === false)
    throw new Fault('input/invalid', `${file} is not a regular file.`, {
      hint: 'Specify a file, a folder, or - for standard output.',
    })
}

/** Removes the drafts of killed backups. Another server's draft in a shared folder keeps changing, and stays. */
async function removeDrafts(folder: string): Promise<void> {
  for (const name of await fs.readdir(folder)) {
    const pid = Number(draftName.exec(name)?.[1] ?? process.pid)
    if (isAlive(pid)) continue
    const { mtimeMs = 0 } = (await fs.stat(join(folder, name, 'archive')).catch(() => undefined)) ?? {}
    if (Date.now() > mtimeMs + 3_600_000)
      await fs.rm(join(folder, name), { recursive: true, force: true }).catch(() => {})
  }
}

/** On the edge's own disk, a backup leaves the reserve alone, so that the edge can go on writing. */
async function guardDisk(file: string, data: string): Promise<RequireRoom> {
  const isShared = (await fs.stat(dirname(file))).dev === (await fs.stat(data)).dev
  return async bytes => {
    if (isShared && (await spareBytes(data)) < bytes) throw unwritten(file, { code: 'ENOSPC' })
  }
}

async function addAll(
  add: AddFile,
  source: BackupSource,
  copies: string,
  room: RequireRoom,
): Promise<Manifest> {
  const { data, settings, hasContent } = source
  const lacksRoot = source.isForPartner === true && process.getuid?.() !== 0
  await fs.mkdir(copies)
  await copyFile(source.config, join(copies, 'edge.json'))
  await copyNamedFiles(settings, data, join(copies, 'files'))
  if (source.dropIns !== undefined && existsSync(source.dropIns) && !lacksRoot)
    await fs.cp(source.dropIns, join(copies, 'service'), { recursive: true, dereference: true })
  const blocks = new Set<string>()
  const damaged = new Set<string>()
  const addBlocksOf = async (...states: string[]): Promise<void> =>
    addBlocks(add, data, blocks, damaged, await referencedBlocks(source, states))
  if (hasContent) await addBlocksOf(data)
  const createdAt = new Date().toISOString()
  await copyData(data, join(copies, 'data'), '', room)
  // The copy of a database may name an object that was added after the copy of its list.
  if (hasContent) await addBlocksOf(join(copies, 'data'), data)
  const addVolumes = lacksRoot ? undefined : backupParts.find(part => part.addVolumes)?.addVolumes
  const volumes = (await addVolumes?.(add, data)) ?? []
  const missing = await missingParts({
    ...source,
    copies: join(copies, 'data'),
    blocks,
    damaged,
    volumes,
    lacksRoot,
  })
  const manifest: Manifest = {
    version: 2,
    createdAt,
    data,
    workingFolder: process.cwd(),
    volumes,
    ...missing,
  }
  await add(fileOf(manifestName, Buffer.from(JSON.stringify(manifest))))
  for (const entry of await fs.readdir(copies, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    const name = relative(copies, path)
    if (entry.isDirectory()) await add({ ...fileOf(name, new Uint8Array()), type: 'directory', mode: 0o700 })
    else await addFile(add, name, path).then(() => fs.rm(path))
  }
  return manifest
}

/** `added` has the blocks that the archive contains already. */
async function addBlocks(
  add: AddFile,
  data: string,
  added: Set<string>,
  damaged: Set<string>,
  only: ReadonlySet<string> | undefined,
): Promise<void> {
  // The edge may have replaced or deleted a damaged block since the first pass.
  damaged.clear()
  for (const path of ['blocks', shards]) await followed(join(data, path)).catch(unlessMissing)
  for (const shard of (await fs.readdir(join(data, shards)).catch(unlessMissing)) ?? []) {
    const folder = join(data, shards, shard)
    if (!(await followed(folder)).isDirectory()) continue
    for (const entry of await fs.readdir(folder, { withFileTypes: true })) {
      if (!entry.isFile() || added.has(entry.name) || only?.has(entry.name) === false) continue
      await using file = await fs.open(join(folder, entry.name)).catch(unlessMissing)
      if (file === undefined) continue
      const { size, mode, mtime } = await file.stat()
      const bytes = size > blockBytesMax ? undefined : await file.readFile()
      if (bytes === undefined || isDamaged(entry.name, bytes)) {
        damaged.add(entry.name)
        continue
      }
      const name = join('data', shards, shard, entry.name)
      await add({ name, size: bytes.length, mode: mode & 0o777, mtime, parts: [bytes] })
      added.add(entry.name)
    }
  }
}

/** Skips files whose name is not a CID, which have no hash to compare. */
function isDamaged(name: string, bytes: Uint8Array): boolean {
  try {
    return !verifies(parseCid(name), bytes)
  } catch (error) {
    if (!isFault(error)) throw error
    return false
  }
}

async function addFile(add: AddFile, name: string, path: string): Promise<void> {
  await using file = await fs.open(path)
  const { size, mode, mtime } = await file.stat()
  const parts = size > wholeBytesMax ? file.createReadStream({ autoClose: false }) : [await file.readFile()]
  await add({ name, size, mode: mode & 0o777, mtime, parts })
}

/** Copies the data of a running edge into a new folder, without its blocks and volumes. */
export async function copyState(data: string, target: string): Promise<void> {
  const room = async (bytes: number): Promise<void> => {
    if ((await spareBytes(target)) < bytes) throw unwritten(target, { code: 'ENOSPC' })
  }
  await copyData(data, target, '', room)
}

async function copyData(data: string, target: string, folder: string, room: RequireRoom): Promise<void> {
  await fs.mkdir(join(target, folder), { recursive: true })
  // The copy of the inventory must not name a file that is created after the copy of its folder.
  if (folder === '' && existsSync(join(data, inventoryFolder)))
    await copyData(data, target, inventoryFolder, room)
  const names = await fs.readdir(join(data, folder))
  // The chain comes first, because it names versions whose keys are in other files. Its blocks follow its role,
  // which names the last one.
  const rank = (name: string): number => Number(name === 'blocks') - Number(name === 'chain')
  for (const name of names.toSorted((a, b) => rank(a) - rank(b))) {
    const path = join(folder, name)
    if (path === 'blocks' || path === inventoryFolder || isBackedUp(path) === false) continue
    const [from, to] = [join(data, path), join(target, path)]
    try {
      const stats = await followed(from)
      if (stats.isDirectory()) await copyData(data, target, path, room)
      if (!stats.isFile()) continue
      await room(stats.size)
      await (path.endsWith('.sqlite') ? copyDatabase(from, to) : copyFile(from, to))
    } catch (error) {
      if (isFault(error, 'state/broken') && path.endsWith('.sqlite')) {
        if (classOfFile(path) === 'rebuildable') {
          for (const end of ['', '-wal']) await fs.rm(to + end, { force: true })
          continue
        }
        await reportSuspicion(from)
      }
      // The running edge has deleted the file meanwhile.
      unlessMissing(error)
    }
  }
}

/**
 * An operator may have linked a folder to another disk, which must then be there. The user of the edge can make links
 * too, and must not get the files of others into the archive. Fault config/unreadable.
 */
async function followed(path: string): Promise<Stats> {
  const link = await fs.lstat(path)
  if (!link.isSymbolicLink()) return link
  const target = await fs.stat(path).catch(cause => {
    throw unreadable(`the target of the link ${path}`, cause, 'Mount its disk, or remove the link.')
  })
  const isPublic = target.isFile() && (target.mode & 0o004) !== 0
  if (isPublic || [0, process.getuid?.(), target.uid].includes(link.uid)) return target
  throw new Fault('config/unreadable', `the link ${path} points to the files of another user`, {
    hint: 'Remove the link. If you have made it, give its target to the user of the edge.',
  })
}

/** Returns what the settings name outside the data folder, with its name below `files/` in an archive. */
export function namedFiles(settings: Settings, data: string) {
  return pathSettings(settings).flatMap(([setting, paths]) =>
    // A list may have several entries, of which some are URLs.
    paths.split(',').flatMap((path, i) => {
      if (setting === 'log.file' || /^\w+:\/\//.test(path) || isInside(data, resolve(path))) return []
      return { setting, path, name: i === 0 ? setting : `${setting}.${i}` }
    }),
  )
}

async function copyNamedFiles(settings: Settings, data: string, target: string): Promise<void> {
  for (const { setting, path, name } of namedFiles(settings, data)) {
    // The edge creates this folder at the first handshake.
    if (setting === 'certificates.localFolder' && !existsSync(path)) continue
    await fs.mkdir(target, { recursive: true })
    await fs.cp(path, join(target, name), { recursive: true, dereference: true }).catch(cause => {
      throw isDiskFull(cause) ? cause : unreadable(`${setting}: ${path}`, cause)
    })
  }
}
