// `inxt edge backup`: writes everything that an edge needs on another machine into one archive, also while it runs.
//
// The data folder is taken whole, except for a list of files, so that a file of a new feature is never forgotten. Its
// files are first copied to a folder of their own, because tar fails for a file that changes.

import { existsSync } from 'node:fs'
import * as fs from 'node:fs/promises'
import { dirname, join, relative, resolve } from 'node:path'
import { sizeText } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { syncFolder, unreadable, unwritten } from '../../../base/io/file.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { type EdgeOptions, edgeSettings } from '../../read-edge-settings.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { isSystemError, manifestName, pathSettings, tar } from './backup-archive.ts'
import { identityIn } from './leave.ts'
import { withUsualPaths } from './settings-file.ts'

interface BackupOptions extends EdgeOptions {
  content: boolean
}

const stagePrefix = '.backup-'
/** The edge makes these again. The volumes in `hosting` have copies on other machines. A log follows its database. */
const skipped =
  /^(lock$|\.backup-|hosting$|records$|chain\/state\.sqlite|blocks\/(?!shards))|\.half$|\.sqlite-(wal|shm)$/
const attemptsMax = 5
const dayMs = 86_400_000

export async function edgeBackup(typed: string, options: BackupOptions & { json: boolean }): Promise<void> {
  const { file, bytes, without } = await writeBackup(typed, options)
  if (options.json) return printJson({ file, bytes, without })
  const { line, paint } = createTerminal()
  line(`\n  The backup is in ${paint('cyan', file)} (${sizeText(bytes)}).`)
  if (without.length > 0) line(`  It does not contain ${without.join(' and ')}.`)
  line('  It contains the keys of this edge. Keep it secret, and on another machine.\n')
}

/** An earlier archive is replaced only by a complete one. */
export async function writeBackup(
  typed: string,
  given: BackupOptions,
): Promise<{ file: string; bytes: number; without: string[] }> {
  const options = withUsualPaths(given)
  const { settings, data: typedData } = await edgeSettings(options)
  const [file, data] = [resolve(typed), resolve(typedData)]
  await identityIn(data)
  if (options.config === undefined || options.set.length > 0) {
    throw new Fault('input/invalid', 'A backup takes its settings from one file.', {
      hint: 'Write all settings to a file, name it with --config, and leave out --set.',
    })
  }
  if (isInside(data, file)) {
    throw new Fault('input/invalid', `${file} is in the data folder, and would be lost with it.`, {
      hint: 'Name a file in another folder.',
    })
  }
  const draft = `${file}.${process.pid}.half`
  let stage: string | undefined
  try {
    await fs.writeFile(draft, '', { mode: 0o600, flag: 'wx' })
    stage = await createStage(data)
    const config = resolve(options.config)
    const manifest = { version: 1, createdAt: new Date(), data, workingFolder: process.cwd() }
    await fs.writeFile(join(stage, manifestName), JSON.stringify(manifest))
    await fs.copyFile(config, join(stage, 'edge.json'))
    await copyFolder(data, join(stage, 'data'), '', options.content)
    await copyNamedFiles(settings, data, join(stage, 'files'))
    const words = ['--force-local', '-czf', draft, '-C', stage, '.']
    await tar(words, `${file} was not written`, 'Check the free space of its disk.')
    await using written = await fs.open(draft)
    await written.sync()
    await fs.rename(draft, file)
    await syncFolder(dirname(file))
  } catch (error) {
    throw isSystemError(error) ? unwritten(file, error) : error
  } finally {
    await fs.rm(draft, { force: true })
    if (stage !== undefined) await fs.rm(stage, { recursive: true, force: true })
  }
  const { size: bytes } = await fs.stat(file)
  const hasVolumes = existsSync(join(data, 'hosting', 'volumes'))
  const without = [
    options.content ? [] : 'the files of sites',
    hasVolumes ? 'volumes of applications' : [],
  ].flat()
  return { file, bytes, without }
}

const isInside = (folder: string, path: string): boolean => !/^\.\.(\/|$)/.test(relative(folder, path))

/** The folder is on the disk of the blocks, so that these need no copy. A killed backup leaves its folder behind. */
async function createStage(data: string): Promise<string> {
  for (const name of await fs.readdir(data)) {
    const path = join(data, name)
    if (name.startsWith(stagePrefix) && (await fs.stat(path)).mtimeMs < Date.now() - dayMs)
      await fs.rm(path, { recursive: true, force: true })
  }
  return fs.mkdtemp(join(data, stagePrefix))
}

async function copyFolder(data: string, target: string, folder: string, hasContent: boolean): Promise<void> {
  await fs.mkdir(join(target, folder), { mode: 0o700 })
  const names = await fs.readdir(join(data, folder))
  // Blocks come last, so that the copy of the chain names no version that was uploaded meanwhile.
  for (const name of names.toSorted((a, b) => Number(a === 'blocks') - Number(b === 'blocks'))) {
    const path = join(folder, name)
    if (skipped.test(path) || (path === 'blocks' && !hasContent)) continue
    const [from, to] = [join(data, path), join(target, path)]
    try {
      // An operator may have linked a folder to another disk.
      const stats = await fs.stat(from)
      if (stats.isDirectory()) await copyFolder(data, target, path, hasContent)
      else if (path.endsWith('.sqlite')) await copyDatabase(from, to)
      else if (path.startsWith('blocks/')) await fs.link(from, to).catch(() => fs.copyFile(from, to))
      else if (stats.isFile()) await fs.copyFile(from, to)
    } catch (error) {
      // The running edge has deleted the file meanwhile.
      unlessMissing(error)
    }
  }
}

/**
 * The edge holds an exclusive lock, so SQLite cannot make the copy. A database and its write-ahead log, copied in this
 * order, are consistent unless the log was started anew in between, which changes its header.
 */
async function copyDatabase(from: string, to: string): Promise<void> {
  for (let attempt = 1; attempt <= attemptsMax; attempt++) {
    const header = await logHeader(from)
    await fs.copyFile(from, to)
    await fs.rm(`${to}-wal`, { force: true })
    if (existsSync(`${from}-wal`)) await fs.copyFile(`${from}-wal`, `${to}-wal`).catch(unlessMissing)
    if (header === (await logHeader(from))) return
  }
  throw new Fault('state/locked', `${from} changes too fast to be copied`, {
    hint: 'Try again at a quieter time, or stop the edge for the backup.',
  })
}

async function logHeader(database: string): Promise<string> {
  await using file = await fs.open(`${database}-wal`).catch(unlessMissing)
  return file === undefined ? '' : (await file.read(Buffer.alloc(32), 0, 32, 0)).buffer.toString('hex')
}

function unlessMissing(error: unknown): undefined {
  if (!isSystemError(error) || error.code !== 'ENOENT') throw error
  return undefined
}

async function copyNamedFiles(settings: Settings, data: string, target: string): Promise<void> {
  for (const [name, path] of pathSettings(settings)) {
    if (name === 'log.file' || isInside(data, resolve(path))) continue
    // A list may have several entries, of which some are URLs.
    for (const [i, entry] of path.split(',').entries()) {
      if (/^\w+:\/\//.test(entry)) continue
      // The edge creates this folder at the first handshake.
      if (name === 'certificates.localFolder' && !existsSync(entry)) continue
      const copy = join(target, i === 0 ? name : `${name}.${i}`)
      await fs.mkdir(dirname(copy), { recursive: true })
      await fs.cp(entry, copy, { recursive: true, dereference: true }).catch(cause => {
        throw unreadable(`${name}: ${entry}`, cause)
      })
    }
  }
}
