// Gives a build an empty output folder, and can undo that until the version is published. Files are only ever moved,
// between the folder and its stash (docs/design/publishing.md).

import { existsSync, lstatSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { isHashed } from '../../edge/sites/file-cache-control.ts'
import { IncrementalQuestion, type Leftovers } from '../gate/leftover-files.ts'
import { type BuildRecord, hasStamp, readBuildRecord, stampOf, writeBuildRecord } from './build-record.ts'
import { withoutDeletedCopies } from './deleted-copies.ts'
import {
  copyFile,
  filesIn,
  haveSameBytes,
  moveFile,
  privateFolder,
  removeEmptyFolders,
  removeEmptyParents,
  removeIfEmpty,
} from './output-files.ts'
import { repositoryOf } from './repository.ts'
import { git, requireGit } from './run-git.ts'
import { pathWithin } from './site-draft.ts'
import { Stash, type StashPart, stashDays } from './stash.ts'

export interface OutputOptions {
  /** Real path of the project. */
  readonly base: string
  /** Whether the folder is known to be only for output, even if git does not ignore it. */
  readonly isOutput: boolean
  /** Whether the build is known to create the folder. Gatsby trusts its cache if it finds even an empty one. */
  readonly isRemovable?: boolean
  /** Whether the folder is left to the build, so that nothing is moved or undone. */
  readonly isKept: boolean
  /** Set unless the generator, or `inxt.json`, says whether the build needs its earlier output. */
  readonly mayBeIncremental?: boolean
  /** The environment that the build is for. */
  readonly env?: string | undefined
  readonly onNote: (text: string) => void
}

const isPrivate = (path: string): boolean => path.startsWith(`${privateFolder}/`)
const isNamed = (path: string): boolean => !isHashed(path.split('/'))

export class BuildOutput {
  /** Real path. */
  readonly folder: string
  /** Set once the build has succeeded. */
  leftovers: Leftovers | undefined
  readonly #options: OutputOptions
  #stash!: Stash
  #isBegun = false
  /** The record from before the build. */
  #earlier: BuildRecord = { files: [] }
  /** Stamps by path of the files that the build finds. */
  #found = new Map<string, string | undefined>()
  /** False if the folder may have sources, whose edits must stay. */
  #canUndo = false
  #isEmptied = false
  #existed = false
  #git = withoutGit
  #wasInterrupted = false

  constructor(folder: string, options: OutputOptions) {
    this.folder = folder
    this.#options = options
  }

  /** Call it before the build, and `keep` or `undo` at the end. Fault build/failed. */
  async prepare(): Promise<void> {
    const { folder } = this
    const { base, isOutput, isKept, isRemovable, onNote } = this.#options
    const isLeftAlone = isKept || pathWithin(folder, base) !== undefined
    if (!isLeftAlone) this.#git = await askGit(base, folder)
    const { tracked, hasSources, isIgnored } = this.#git
    const isTracked = (path: string): boolean => tracked.has(path.normalize())
    const { aside, ...record } = await readBuildRecord(folder)
    this.#stash = await Stash.create(base, folder)
    const undone = this.#recover(aside, isTracked)
    this.#wasInterrupted = aside !== undefined
    const files = this.#files()
    const isCreated = record.isCreated === true || files.length === 0
    this.#earlier = { ...record, isCreated, outdated: this.#outdatedWith(undone, record) }
    this.#existed = existsSync(folder)
    const isEmptied = !isLeftAlone && (isIgnored || (!hasSources && (isOutput || isCreated)))
    const canUndo = isEmptied || (!isLeftAlone && isOutput)
    if (!isLeftAlone && !isEmptied && !hasSources)
      onNote(
        `${this.#name} may have sources, so its old files are published too. If it has none, delete it once`,
      )
    this.#isBegun = true
    await writeBuildRecord(folder, {
      ...this.#earlier,
      aside: canUndo ? this.#stash.pathOf('before') : undefined,
    })
    try {
      const moving = canUndo ? files.filter(path => !isTracked(path)) : []
      for (const path of canUndo ? files.filter(isTracked) : [])
        copyFile(join(folder, path), this.#stash.pathOf('copies', path))
      this.#displace(moving, 'before')
      if (isRemovable && moving.length > 0) removeIfEmpty(folder)
    } catch (error) {
      const isFull = ['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '')
      const remedy = isFull
        ? `Free some space on the disk of ${this.#stash.pathOf('before')}`
        : 'Make it writable'
      throw new Fault('build/failed', printableText(`${this.#name} cannot be emptied: ${error}`), {
        hint: `${remedy}. Or build the site yourself, and publish it with --no-build.`,
      })
    }
    this.#found = new Map(this.#files().map(path => [path, stampOf(join(folder, path))]))
    this.#canUndo = canUndo
    this.#isEmptied = isEmptied
  }

  /** Call it after a successful build. Fault publish/stopped. */
  async finish(): Promise<void> {
    const { base, isKept, mayBeIncremental } = this.#options
    const before = this.#stash.pathOf('before')
    const displaced = filesIn(before)
    const built = new Set(this.#earlier.files.map(({ path }) => path))
    const written = new Set(this.#files().filter(path => this.#isChanged(path)))
    // Among tracked files, a file that no build is known to have written may be somebody's work.
    const stays = (path: string) => isPrivate(path) || (!this.#isEmptied && !built.has(path))
    this.#putBack(before, displaced.filter(stays))
    const files = this.#files()
    const present = new Set(files)
    const unwritten = files.filter(path => !written.has(path) && !isPrivate(path))
    for (const path of files.filter(path => !written.has(path)))
      this.#found.set(path, stampOf(join(this.folder, path)))
    const removed = displaced.filter(path => !present.has(path))
    const outdated = (this.#earlier.outdated ?? []).map(({ path }) => path).filter(path => !written.has(path))
    const lacking = [...new Set([...removed, ...outdated.filter(path => !present.has(path))])]
    const { tracked, untracked } = this.#git
    const isTrackedPage = (path: string) => path.endsWith('.html') && tracked.has(path.normalize())
    // A folder in which the build replaces no page may have sources.
    const isOutput = this.#canUndo || [...written].some(isTrackedPage)
    this.leftovers = {
      removed: lacking,
      unexplained: mayBeIncremental ? await withoutDeletedCopies(lacking, before, base, this.folder) : [],
      untracked: isOutput ? unwritten.filter(path => untracked.has(path.normalize())) : [],
      outdated: isKept ? outdated : [],
    }
    await this.#record(
      files.filter(path => built.has(path) || !this.#found.has(path)),
      this.#canUndo ? before : undefined,
    )
    // An empty folder would be refused before the gate.
    if (written.size === 0 && files.every(isPrivate) && this.leftovers.unexplained.length > 0)
      throw new IncrementalQuestion(lacking)
    this.#note(
      `were not written by the build. After this publication, they are kept for ` +
        `${stashDays} days in ${shortPath(before)}`,
      removed.filter(isNamed),
    )
    const stale = this.#canUndo ? unwritten.filter(isTrackedPage) : []
    this.#note('were not written by the build, but stay in the site until you remove them', stale)
  }

  /** Replaces `finish` if the build has put the site into another folder. */
  async release(): Promise<void> {
    this.#canUndo = false
    await this.undo()
  }

  /** Replaces all other calls for a folder that is known only after the build. */
  async adopt(startedAt: number): Promise<void> {
    const isNew = (path: string): boolean => lstatSync(join(this.folder, path)).ctimeMs >= startedAt
    const files = this.#files()
    this.#earlier = { files: [], isCreated: files.every(isNew) }
    await this.#record(files.filter(isNew))
  }

  /** Call it once the version is published. */
  async keep(): Promise<void> {
    const record = await readBuildRecord(this.folder)
    await this.#close({ ...record, aside: undefined, outdated: undefined }, this.#earlier)
  }

  /** Leaves the new files beside the old ones, as an incremental build expects to find them. */
  async merge(): Promise<void> {
    this.#putBack(this.#stash.pathOf('before'))
    const { files, ...record } = await readBuildRecord(this.folder)
    const restored = this.#earlier.files.filter(({ path, stamp }) => hasStamp(join(this.folder, path), stamp))
    await this.#close(
      { ...record, files: [...files, ...restored], aside: undefined, outdated: this.#outdatedWith([]) },
      this.#earlier,
    )
  }

  /** Restores the folder. What was written into it meanwhile goes to the stash. */
  async undo(): Promise<void> {
    if (!this.#isBegun) return
    const { folder } = this
    const written = this.#canUndo
      ? this.#files().filter(path => this.#isChanged(path) && !isPrivate(path))
      : []
    this.#displace(written, 'undone')
    for (const part of ['before', 'copies'] as const) this.#putBack(this.#stash.pathOf(part))
    if (this.#canUndo && !this.#existed) removeEmptyFolders(folder)
    if (written.length > 0)
      this.#options.onNote(
        `${this.#name} is as before. What was written into it meanwhile is in ` +
          `${shortPath(dirname(this.#stash.pathOf('undone')))}, where new files stay for ${stashDays} days`,
      )
    const record = await readBuildRecord(folder)
    const differing = written.filter(
      path => !haveSameBytes(join(folder, path), this.#stash.pathOf('undone', path)),
    )
    const hasChanged = this.leftovers && differing.length + this.leftovers.removed.length > 0
    const undoneAt = hasChanged || this.#wasInterrupted ? Date.now() : undefined
    const restored = { ...this.#earlier, outdated: this.#outdatedWith(differing), undoneAt }
    await this.#close(this.#canUndo ? restored : { ...record, aside: undefined }, record)
  }

  /** `stashed` is the record of the output that stays in the stash. */
  async #close(record: BuildRecord, stashed: BuildRecord): Promise<void> {
    await writeBuildRecord(this.folder, record)
    const stamps = new Map(stashed.files.map(({ path, stamp }) => [path, stamp]))
    this.#stash.close((file, path) => {
      const present = join(this.folder, path)
      return (hasStamp(file, stamps.get(path) ?? '') && existsSync(present)) || haveSameBytes(file, present)
    })
  }

  /** Puts back what a killed process has left aside. Returns the paths that gave way. */
  #recover(aside: string | undefined, isTracked: (path: string) => boolean): string[] {
    if (aside === undefined || !existsSync(aside)) return []
    const { folder } = this
    const paths = filesIn(aside)
    const inTheWay = new Set(paths.flatMap(path => obstacleTo(folder, path) ?? []))
    const written = this.#files().filter(path => inTheWay.has(path) && !isTracked(path))
    this.#displace(written, 'interrupted')
    for (const path of paths) {
      const isFree = obstacleTo(folder, path) === undefined
      moveFile(join(aside, path), isFree ? join(folder, path) : this.#stash.pathOf('interrupted', path))
    }
    this.#note('were put back after an interrupted build', paths)
    this.#note(`were in their place, and are now in ${shortPath(this.#stash.pathOf('interrupted'))}`, written)
    removeEmptyFolders(aside)
    return written
  }

  #displace(paths: readonly string[], part: StashPart): void {
    for (const path of paths) moveFile(join(this.folder, path), this.#stash.pathOf(part, path))
    removeEmptyParents(this.folder, paths)
  }

  /** Replaces nothing: a file whose place is taken stays in the stash. */
  #putBack(from: string, paths = filesIn(from)): void {
    for (const path of paths)
      if (obstacleTo(this.folder, path) === undefined) moveFile(join(from, path), join(this.folder, path))
  }

  #record(built: readonly string[], aside?: string): Promise<void> {
    const { isCreated, outdated } = this.#earlier
    const files = this.#stamped(built)
    return writeBuildRecord(this.folder, { files, isCreated, outdated, aside, env: this.#options.env })
  }

  #stamped(paths: readonly string[]): BuildRecord['files'] {
    return paths.map(path => ({ path, stamp: stampOf(join(this.folder, path)) ?? '' }))
  }

  /** Leaves out the files that have been written since. */
  #outdatedWith(undone: readonly string[], { outdated } = this.#earlier): BuildRecord['files'] {
    const earlier = outdated?.filter(one => hasStamp(join(this.folder, one.path), one.stamp))
    const added = this.#options.mayBeIncremental ? undone : []
    return this.#stamped([...new Set([...(earlier ?? []).map(({ path }) => path), ...added])])
  }

  #isChanged(path: string): boolean {
    return this.#found.get(path) !== stampOf(join(this.folder, path))
  }

  #files(): string[] {
    // Listing a project would walk all of its packages.
    return pathWithin(this.folder, this.#options.base) === undefined ? filesIn(this.folder) : []
  }

  get #name(): string {
    return relative('.', this.folder) || '.'
  }

  #note(what: string, paths: readonly string[]): void {
    if (paths.length > 0) this.#options.onNote(`files of ${this.#name} ${what}: ${listed(paths)}`)
  }
}

const shortPath = (path: string): string => pathWithin('.', path) ?? path

const withoutGit = {
  tracked: new Set<string>(),
  untracked: new Set<string>(),
  hasSources: false,
  isIgnored: false,
}

/** What the project tracks may be a source. A work tree in the output, as for gh-pages, only stores results. */
async function askGit(base: string, folder: string): Promise<typeof withoutGit> {
  const own = repositoryOf(folder) === folder ? await listIn(folder, folder) : []
  const top = repositoryOf(pathWithin(repositoryOf(base) ?? base, folder) ? dirname(folder) : folder)
  if (top === undefined || top === folder) return { ...withoutGit, tracked: new Set(own) }
  const isIgnored = async (path: string) => Boolean(await git(top, 'check-ignore', '--no-index', '--', path))
  const [sources, isOutputIgnored, isProjectIgnored] = await Promise.all([
    listIn(top, folder),
    isIgnored(join(folder, 'any-file')),
    // A repository that ignores the whole project cannot tell its sources from its output.
    pathWithin(top, base) ? isIgnored(base) : false,
  ])
  return {
    tracked: new Set([...own, ...sources]),
    // Ignored files have a check of their own.
    untracked: new Set(sources.length > 0 ? await listIn(top, folder, '--others', '--exclude-standard') : []),
    hasSources: sources.length > 0,
    isIgnored: isOutputIgnored && !isProjectIgnored,
  }
}

/** Returns paths within `folder`, in NFC; by default the tracked ones. The tag of -t protects a leading space. */
async function listIn(repository: string, folder: string, ...filters: string[]): Promise<string[]> {
  const listing = await requireGit(
    repository,
    '--literal-pathspecs',
    'ls-files',
    '-z',
    '-t',
    ...filters,
    '--',
    folder,
  )
  const paths = (listing ?? '').split('\0').flatMap(line => line.slice(2) || [])
  return paths.flatMap(path => pathWithin(folder, join(repository, path))?.normalize() || [])
}

/** Returns `path` if it exists, or the file that stands in the place of one of its folders. */
function obstacleTo(top: string, path: string): string | undefined {
  for (let one = path; one !== '.'; one = dirname(one))
    if (stampOf(join(top, one)) !== undefined)
      return one === path || !lstatSync(join(top, one)).isDirectory() ? one : undefined
  return undefined
}
