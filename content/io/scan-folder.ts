// Lists the files of a folder that belong to its site, and what is left out with the reason.
//
// Symbolic links are followed within the folder: a link to a file or folder outside it could publish anything. File
// system calls are synchronous because they take microseconds each; the event loop runs between them.

import { hash } from 'node:crypto'
import { type BigIntStats, existsSync, lstatSync, readdirSync, realpathSync, statSync } from 'node:fs'
import { isAbsolute, join, relative, sep } from 'node:path'
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js'
import { fileText, fromUtf8, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { fileLimits, readWholeFile, unreadable } from '../../base/io/file.ts'
import { createYield } from '../../base/io/yield.ts'
import { bundleFunctions } from './bundle-functions.ts'
import { createSelection, type Selection, type SelectionOptions } from './excluded-files.ts'
import { serverOnlyFiles } from './server-only-files.ts'

export interface ScannedFile {
  /** Relative to the folder, separated by '/'. */
  readonly path: string
  /** File to read the content from. Differs from `path` behind a symbolic link. */
  readonly source: string
  readonly sizeBytes: number
  /** Inode, size and times, which change whenever the file does. */
  readonly stamp: string
  /** Bytes to publish instead of `source`. */
  readonly content?: Uint8Array
  /** Key that encrypts the published file (content/private-files.ts). */
  readonly key?: Uint8Array
}

export interface ScannedFolder {
  readonly path: string
  readonly entries: ReadonlyMap<string, ScannedFile | ScannedFolder>
}

/** Reasons that `include` overrides. */
const exclusions = {
  hidden: 'its name begins with a dot',
  secret: 'it may contain secrets',
  ignored: 'it is ignored',
  imported: 'the functions contain it, and no page refers to it',
  migration: 'it is a database migration, and no page refers to it',
} as const

const skipReasons = {
  ...exclusions,
  broken: 'the symbolic link is broken',
  outside: 'the symbolic link points outside the folder',
  loop: 'the symbolic link points to a folder that contains it',
  special: 'it is neither a file nor a folder',
  unnamed: 'its name is not valid UTF-8',
} as const

export interface SkippedEntry {
  /** A folder ends with '/'. */
  readonly path: string
  readonly reason: keyof typeof skipReasons
}

export interface FolderScan {
  readonly root: ScannedFolder
  readonly files: ReadonlyMap<string, ScannedFile>
  readonly bytes: number
  readonly skipped: readonly SkippedEntry[]
  /** Files outside the folder that were bundled into the functions. */
  readonly sourcesElsewhere: readonly string[]
}

/** Bind mounts and links can nest folders infinitely. */
const depthMax = 256
const filesMax = 2_000_000

export const canBeIncluded = ({ reason }: SkippedEntry): boolean => reason in exclusions

/** Nobody expects the files of git or INXT on a site. */
export const isWorthNoting = ({ path }: SkippedEntry): boolean =>
  !/(^|\/)(\.git(hub|ignore|attributes|modules|keep|lab-ci\.yml)?|\.inxt(ignore)?|inxt\.json)\/?$/.test(path)

export function skipText({ path, reason }: SkippedEntry): string {
  return `${path}: ${skipReasons[reason]}`
}

/** Returns the real path. Throws Fault config/unreadable unless `folder` is a folder. */
export function requireFolder(folder: string): string {
  const stats = statSync(folder, { throwIfNoEntry: false })
  if (stats === undefined) throw new Fault('config/unreadable', `${folder}: there is no such folder`)
  if (!stats.isDirectory()) {
    throw new Fault('config/unreadable', `${folder}: is not a folder`, {
      hint: 'Specify the folder that contains it.',
    })
  }
  return realpathSync(folder)
}

export function isFile(entry: ScannedFile | ScannedFolder): entry is ScannedFile {
  return 'stamp' in entry
}

/** Returns an empty string for a file that does not exist. */
export function fileStamp(file: string): string {
  const stats = statSync(file, { bigint: true, throwIfNoEntry: false })
  return stats === undefined ? '' : stampOf(stats)
}

export function stampOf({ ino, size, mtimeNs, ctimeNs }: BigIntStats): string {
  return `${ino},${size},${mtimeNs},${ctimeNs}`
}

/**
 * The files that are published. Faults: config/unreadable, config/invalid for functions that cannot be bundled,
 * content/unsupported, input/invalid for an included path that does not exist.
 */
export async function scanFolder(folder: string, options: SelectionOptions = {}): Promise<FolderScan> {
  const scan = await scanFiles(folder, options)
  const filesOf = (contents: ReadonlyMap<string, Uint8Array> = new Map()): ScannedFile[] =>
    Array.from(contents, ([path, content]) => generatedFile(path, content))
  const bundle = await bundleFunctions(
    requireFolder(folder),
    new Set(scan.files.keys()),
    options.isConfined === true,
  )
  const added = [
    ...(await convertedFiles(scan, options)),
    ...filesOf(options.generated),
    ...filesOf(bundle?.files),
  ]
  const migrations = await migrationsOf(scan)
  if (added.length + migrations.length === 0) return scan
  const whole = replaceFiles(scan, bundle?.replaces ?? (() => false), added)
  const imported = await serverOnlyFiles(whole.files, [
    ...(options.bundled ?? []),
    ...(bundle?.sources ?? []),
    ...migrations.map(({ source }) => source),
  ])
  const { isIncluded } = createSelection(folder, options)
  for (const path of imported)
    if (path.split('/').some((_, i, names) => isIncluded(names.slice(0, i + 1).join('/'))))
      imported.delete(path)
  const isMigration = (path: string): boolean => migrations.length > 0 && migrationPath.test(path)
  const entryOf = (path: string): SkippedEntry => ({
    path,
    reason: isMigration(path) ? 'migration' : 'imported',
  })
  // A migration that inserts rows looks like a dump.
  const skipped = scan.skipped.map(entry => (isMigration(entry.path) ? entryOf(entry.path) : entry))
  return {
    ...replaceFiles(whole, path => imported.has(path), []),
    skipped: [...Array.from(imported, entryOf), ...skipped],
    sourcesElsewhere: bundle?.sourcesElsewhere ?? [],
  }
}

const migrationPath = /^migrations\/(.+\.sql|meta\/.+\.json)$/

/** Returns the migrations of a plain folder whose functions have a database, with Drizzle's copies of the schema. */
async function migrationsOf(scan: FolderScan): Promise<ScannedFile[]> {
  if (!/"databases"\s*:/.test((await textOf(scan, '_functions.json')) ?? '')) return []
  return [...scan.files.values()].filter(({ path }) => migrationPath.test(path))
}

/** Lists the files without bundling functions. Throws the Faults of `scanFolder`. */
export async function scanFiles(folder: string, options: SelectionOptions = {}): Promise<FolderScan> {
  const top = requireFolder(folder)
  const missing = options.include?.find(path => !existsSync(join(top, path)))
  if (missing !== undefined) throw new Fault('input/invalid', `${folder} contains no ${missing}`)
  return scanSelected(top, createSelection(top, options))
}

/** Lists hidden, secret and ignored files too. Faults: config/unreadable, content/unsupported. */
export async function scanAllFiles(folder: string): Promise<FolderScan> {
  return scanSelected(requireFolder(folder), {
    isIncluded: () => true,
    isOmitted: () => false,
    leadsToIncluded: () => true,
    reasonToSkip: () => undefined,
  })
}

async function scanSelected(top: string, selection: Selection): Promise<FolderScan> {
  const skipped: SkippedEntry[] = []
  const files = new Map<string, ScannedFile>()
  const scan = { top, selection, skipped, files, pause: createYield() }
  const root = await scanWithin(scan, { path: '', target: '', source: top, above: [], onlyIncluded: false })
  return { root, files, bytes: bytesOf(files), skipped, sourcesElsewhere: [] }
}

function bytesOf(files: FolderScan['files']): number {
  let bytes = 0
  for (const { sizeBytes } of files.values()) bytes += sizeBytes
  return bytes
}

const readByEdges = [
  '_redirects',
  '_headers',
  '_edges',
  '_smoke-test',
  '_proxy.json',
  '_functions.json',
  '_routes.json',
]

/** Edges read some of these files only in UTF-8, and Windows PowerShell writes UTF-16. */
async function convertedFiles(scan: FolderScan, { generated }: SelectionOptions): Promise<ScannedFile[]> {
  const converted: ScannedFile[] = []
  for (const path of readByEdges.filter(name => !generated?.has(name))) {
    const bytes = await bytesOfFile(scan, path)
    if (bytes && getBOMEncoding(bytes)?.startsWith('utf-16'))
      converted.push(generatedFile(path, utf8(fileText(bytes))))
  }
  return converted
}

export function generatedFile(path: string, content: Uint8Array): ScannedFile {
  const stamp = `${hash('sha256', content)},${content.length}`
  return { path, source: path, sizeBytes: content.length, stamp, content }
}

/** Returns undefined if the site has no such file. Fault config/unreadable. */
export async function bytesOfFile({ files }: FolderScan, path: string): Promise<Uint8Array | undefined> {
  const file = files.get(path)
  return file && (file.content ?? readWholeFile(file.source, fileLimits.json))
}

export async function textOf(scan: FolderScan, path: string): Promise<string | undefined> {
  const bytes = await bytesOfFile(scan, path)
  return bytes && fileText(bytes)
}

interface Tree {
  readonly path: string
  readonly entries: Map<string, ScannedFile | Tree>
}

/** Removes files and adds others. A folder that loses all its files is removed too. */
export function replaceFiles(
  scan: FolderScan,
  isRemoved: (path: string) => boolean,
  added: readonly ScannedFile[],
): FolderScan {
  const prune = (folder: ScannedFolder): Tree => {
    const entries: Tree['entries'] = new Map()
    for (const [name, entry] of folder.entries) {
      if (isFile(entry)) {
        if (!isRemoved(entry.path)) entries.set(name, entry)
        continue
      }
      const inner = prune(entry)
      if (inner.entries.size > 0 || entry.entries.size === 0) entries.set(name, inner)
    }
    return { path: folder.path, entries }
  }
  const root = prune(scan.root)
  const files = new Map([...scan.files].filter(([path]) => !isRemoved(path)))
  for (const file of added) {
    const names = file.path.split('/')
    let folder = root
    for (const name of names.slice(0, -1)) {
      const known = folder.entries.get(name)
      const inner =
        known === undefined || isFile(known) ? { path: `${folder.path}${name}/`, entries: new Map() } : known
      folder.entries.set(name, inner)
      folder = inner
    }
    folder.entries.set(names.at(-1)!, file)
    files.set(file.path, file)
  }
  return { ...scan, root, files, bytes: bytesOf(files) }
}

interface Scan {
  readonly top: string
  readonly selection: Selection
  readonly skipped: SkippedEntry[]
  readonly files: Map<string, ScannedFile>
  readonly pause: () => Promise<void> | undefined
}

interface Visit {
  /** Empty, or with a trailing '/'. */
  readonly path: string
  /** Path of `source`. Differs from `path` behind a symbolic link. */
  readonly target: string
  readonly source: string
  /** Real paths of the enclosing folders, to detect symlink loops. */
  readonly above: readonly string[]
  /** Whether the folder is excluded, apart from explicitly included paths. */
  readonly onlyIncluded: boolean
}

async function scanWithin(scan: Scan, visit: Visit): Promise<ScannedFolder> {
  const { selection, skipped, files } = scan
  const above = [...visit.above, visit.source]
  if (above.length > depthMax)
    throw new Fault('content/unsupported', `${visit.source}: more than ${depthMax} folders deep`, {
      meaning: 'The folder is nested too deeply to be published.',
      hint: 'Move its files up, or list it in .inxtignore.',
    })
  const entries = new Map<string, ScannedFile | ScannedFolder>()
  const start = join(visit.source, sep)
  for (const name of namesIn(visit.source)) {
    const pause = scan.pause()
    if (pause !== undefined) await pause
    const path = `${visit.path}${name}`
    const isIncluded = selection.isIncluded(path)
    const found =
      typeof name === 'string'
        ? resolveEntry(scan.top, { source: start + name, target: visit.target + name }, above)
        : 'unnamed'
    if (typeof found === 'string' || typeof name !== 'string') {
      if ((!visit.onlyIncluded || isIncluded) && !selection.isOmitted(path))
        skipped.push({ path, reason: found as SkippedEntry['reason'] })
      continue
    }
    const { source, target, stats } = found
    const isFolder = stats.isDirectory()
    if (selection.isOmitted(isFolder ? `${path}/` : path)) continue
    const sizeBytes = Number(stats.size)
    const reason = isIncluded
      ? undefined
      : selection.reasonToSkip({ path, target, isFolder, source, sizeBytes })
    const isLeftOut = !isIncluded && (visit.onlyIncluded || reason !== undefined)
    if (reason !== undefined && !visit.onlyIncluded)
      skipped.push({ path: isFolder ? `${path}/` : path, reason })
    if (isLeftOut && !(isFolder && selection.leadsToIncluded(path))) continue
    if (isFolder) {
      const inner = { path: `${path}/`, target: `${target}/`, source, above, onlyIncluded: isLeftOut }
      entries.set(name, await scanWithin(scan, inner))
    } else {
      const file = { path, source, sizeBytes, stamp: stampOf(stats) }
      entries.set(name, file)
      files.set(path, file)
      if (files.size > filesMax)
        throw new Fault('content/unsupported', `${scan.top}: more than ${filesMax} files`, {
          meaning: 'The folder has too many files to be published.',
          hint: 'Publish only the output of your build, or list folders in .inxtignore.',
        })
    }
  }
  return { path: visit.path, entries }
}

/** Names that are not valid UTF-8 are given as bytes. */
function namesIn(folder: string): (string | Buffer)[] {
  try {
    const names = readdirSync(folder)
    // Node.js replaces invalid bytes by this character.
    if (!names.some(name => name.includes('\ufffd'))) return names.sort()
    const bytes = readdirSync(folder, { encoding: 'buffer' }).sort(Buffer.compare)
    return bytes.map(name => fromUtf8(name) ?? name)
  } catch (cause) {
    throw unreadable(folder, cause)
  }
}

interface Found {
  readonly source: string
  /** Path of `source` within the scanned folder. */
  readonly target: string
  readonly stats: BigIntStats
}

/** Returns the file or folder behind a name, or the reason why there is none. `path` is relative to `top`. */
function resolveEntry(
  top: string,
  path: Pick<Found, 'source' | 'target'>,
  above: readonly string[],
): Found | SkippedEntry['reason'] {
  try {
    const own = lstatSync(path.source, { bigint: true })
    if (own.isFile() || own.isDirectory()) return { source: path.source, target: path.target, stats: own }
    if (!own.isSymbolicLink()) return 'special'
    const source = realpathSync(path.source)
    const target = relative(top, source).replaceAll(sep, '/')
    // On Windows, the path to another drive is absolute.
    if (target === '..' || target.startsWith('../') || isAbsolute(target)) return 'outside'
    if (above.includes(source)) return 'loop'
    const stats = statSync(source, { bigint: true })
    return stats.isFile() || stats.isDirectory() ? { source, target, stats } : 'special'
  } catch (cause) {
    if (['ENOENT', 'ELOOP'].includes((cause as NodeJS.ErrnoException).code ?? '')) return 'broken'
    throw unreadable(path.source, cause)
  }
}
