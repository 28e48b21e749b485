// Gives a build an empty output folder, and loses nothing that was in it
// (docs/decisions/0109-one-gate-before-going-live.md).

import { accessSync, constants, existsSync, lstatSync, rmSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { isHashed } from '../../edge/sites/file-cache-control.ts'
import { readBuildRecord, recordFolder, stampOf, writeBuildRecord } from './build-record.ts'
import { createIgnoredFolder, filesIn, moveFile, privateFolder, removeEmptyParents } from './output-files.ts'
import { repositoryOf } from './repository.ts'
import { git, requireGit } from './run-git.ts'
import { pathWithin } from './site-draft.ts'

export interface OutputOptions {
  /** Real path of the project. */
  readonly base: string
  /** Whether the folder is known to be only for output, even if git does not ignore it. */
  readonly isOutput: boolean
  /** Whether the build is known to create the folder. Gatsby trusts its cache if it finds even an empty one. */
  readonly isRemovable?: boolean
  /** Whether the output is being served and edited, so that nothing is moved. */
  readonly isWatched: boolean
  readonly onNote: (text: string) => void
}

const asideFolder = '.inxt-aside'
/** Keeps a generator from reading the moved pages as its sources. */
const ending = '.aside'
const startPage = 'index.html'

const isPrivate = (path: string): boolean => path.startsWith(`${privateFolder}/`)

export class BuildOutput {
  /** Real path. */
  readonly folder: string
  readonly #options: OutputOptions
  readonly #aside: string
  /** Stamps by path. */
  #built = new Map<string, string>()
  #placed: readonly string[] = []
  #isCreated = false
  #isEmptied = false
  /** The files that the build finds. */
  #found = new Set<string>()

  constructor(folder: string, options: OutputOptions) {
    this.folder = folder
    this.#options = options
    // Not beside the output, because a build of `_build/html` may delete all of `_build`.
    const home = isWritable(options.base) ? options.base : recordFolder(folder)
    // With its dots, the name of the output `..` would lead back to the project.
    const name = encodeURIComponent(relative(options.base, folder) || '.').replaceAll('.', '%2E')
    this.#aside = join(home, asideFolder, name)
  }

  /** Call it before the build. Fault build/failed. */
  async prepare(): Promise<void> {
    const { folder } = this
    const record = await readBuildRecord(folder)
    this.#built = new Map(record.files.map(({ path, stamp }) => [path, stamp]))
    // Release 0.7.0 used a sibling of the output.
    for (const aside of [this.#aside, join(dirname(folder), asideFolder, basename(folder))])
      this.#note('put back after an interrupted build', this.#putBack(aside, 'keep both'))
    const files = this.#files()
    this.#placed = record.placed ?? files.filter(path => !this.#built.has(path))
    this.#isCreated = record.isCreated === true || files.length === 0
    const moving = await this.#filesToMove(files)
    await this.#save(this.#aside)
    try {
      if (moving.length > 0) createIgnoredFolder(this.#aside)
      for (const path of moving) moveFile(join(folder, path), join(this.#aside, path + ending))
    } catch (error) {
      this.#putBack(this.#aside, 'old wins')
      throw new Fault('build/failed', printableText(`${this.#name} cannot be emptied: ${error}`), {
        hint: 'Make it writable. Or build the site yourself, and publish it with --no-build.',
      })
    }
    removeEmptyParents(folder, moving)
    if (this.#options.isRemovable && moving.length > 0)
      removeEmptyParents(dirname(folder), [`${basename(folder)}/file`])
    this.#found = new Set(this.#files())
  }

  /** Call it after a successful build. Fault build/failed. */
  async finish(): Promise<void> {
    const { folder } = this
    const present = new Set(this.#files())
    const unwritten = pathsIn(this.#aside).filter(path => !present.has(path))
    if (this.#isEmptied && unwritten.includes(startPage)) {
      this.undo()
      throw new Fault('build/failed', printableText(`the build wrote no start page into ${this.#name}`), {
        meaning: 'A build starts with an empty folder, and must write the whole site.',
        hint:
          'If it skips files because of a cache, clear that in the build command. If the folder has sources, ' +
          `commit them to git. If the site needs no ${startPage} any more, delete the old one.`,
      })
    }
    const waiting = (path: string): string => join(this.#aside, path + ending)
    const obsolete = new Set(unwritten.filter(path => this.#built.get(path) === stampOf(waiting(path))))
    const others = unwritten.filter(path => !obsolete.has(path) && !isPrivate(path))
    for (const path of unwritten.filter(isPrivate)) moveFile(waiting(path), join(folder, path))
    for (const path of others) this.#keep(waiting(path), path)
    const isNamed = (path: string): boolean => !isHashed(path.split('/'))
    this.#note('removed, because only an earlier build wrote them', [...obsolete].filter(isNamed))
    this.#note(
      `moved to its unpublished folder ${privateFolder}, because the build did not write them`,
      others.filter(isNamed),
    )
    for (const path of this.#built.keys()) if (!present.has(path)) this.#built.delete(path)
    for (const path of present)
      if (!this.#found.has(path)) this.#built.set(path, stampOf(join(folder, path)) ?? '')
    this.#placed = this.#placed.filter(path => !this.#built.has(path) && isNamed(path))
    await this.#save()
    removeAside(this.#aside)
  }

  /** Restores the folder after a failed build. */
  undo(): void {
    if (this.#isEmptied) {
      const written = this.#files().filter(path => !this.#found.has(path) && !isPrivate(path))
      for (const path of written) rmSync(join(this.folder, path), { force: true })
      removeEmptyParents(this.folder, written)
    }
    this.#putBack(this.#aside, 'old wins')
  }

  /** Replaces `finish` if the build has put the site into another folder. Call it after `adopt` of that one. */
  release(): void {
    this.#putBack(this.#aside, 'new wins')
  }

  /** Replaces `prepare` and `finish` for a folder that is known only after the build. */
  async adopt(startedAt: number): Promise<void> {
    const isNew = (path: string): boolean => lstatSync(join(this.folder, path)).ctimeMs >= startedAt
    const files = this.#files()
    for (const path of files.filter(isNew)) this.#built.set(path, stampOf(join(this.folder, path)) ?? '')
    this.#placed = files.filter(path => !this.#built.has(path))
    this.#isCreated = this.#placed.length === 0
    await this.#save()
  }

  async #filesToMove(files: readonly string[]): Promise<string[]> {
    const { folder } = this
    const { base, isOutput, isWatched } = this.#options
    if (isWatched || pathWithin(folder, base) !== undefined) return []
    const { tracked, isIgnored } = await askGit(base, folder)
    const untracked = files.filter(path => !tracked.has(path))
    this.#isEmptied = isIgnored || (tracked.size === 0 && (isOutput || this.#isCreated))
    if (this.#isEmptied) return untracked
    // The page of a preview would outlast its branch, because git leaves untracked files alone.
    if (tracked.size > 0) return isOutput ? untracked.filter(path => this.#built.has(path)) : []
    this.#options.onNote(
      `${this.#name} may have sources, so its old files are published too. If it has none, delete it once`,
    )
    return []
  }

  /** Returns the paths that came back. */
  #putBack(aside: string, conflict: 'old wins' | 'new wins' | 'keep both'): string[] {
    const paths = pathsIn(aside)
    // The private folder comes first, so that it replaces nothing that is kept there now.
    for (const path of [...paths.filter(isPrivate), ...paths.filter(path => !isPrivate(path))]) {
      const taken = obstacleTo(this.folder, path)
      if (taken !== undefined && conflict === 'new wins') continue
      if (taken !== undefined && !isPrivate(path)) {
        // What stands in the place of a built file is the work of the interrupted build.
        if (conflict === 'keep both' && !this.#built.has(taken)) this.#keep(join(this.folder, taken), taken)
        else rmSync(join(this.folder, taken), { recursive: true })
      }
      moveFile(join(aside, path + ending), join(this.folder, path))
    }
    removeAside(aside)
    return paths
  }

  /** Replaces nothing in the private folder: a second file of the same path goes into a numbered subfolder. */
  #keep(from: string, path: string): void {
    const top = join(this.folder, privateFolder)
    if (!existsSync(join(top, '.gitignore'))) createIgnoredFolder(top)
    let free = path
    for (let copy = 2; obstacleTo(top, free) !== undefined; copy++) free = `${copy}/${path}`
    moveFile(from, join(top, free))
  }

  #save(aside?: string): Promise<void> {
    const files = Array.from(this.#built, ([path, stamp]) => ({ path, stamp }))
    return writeBuildRecord(this.folder, {
      files,
      placed: [...this.#placed],
      isCreated: this.#isCreated,
      aside,
    })
  }

  #files(): string[] {
    // Listing a project would walk all of its packages.
    return pathWithin(this.folder, this.#options.base) === undefined ? filesIn(this.folder) : []
  }

  get #name(): string {
    return relative('.', this.folder) || '.'
  }

  #note(what: string, paths: readonly string[]): void {
    if (paths.length > 0) this.#options.onNote(`files of ${this.#name} were ${what}: ${listed(paths)}`)
  }
}

/** Asks the repository of the project. A work tree in the output, as for gh-pages, only stores results. */
async function askGit(base: string, folder: string): Promise<{ tracked: Set<string>; isIgnored: boolean }> {
  const top = repositoryOf(pathWithin(repositoryOf(base) ?? base, folder) ? dirname(folder) : folder)
  if (top === undefined || top === folder) return { tracked: new Set(), isIgnored: false }
  const isIgnored = async (path: string) => Boolean(await git(top, 'check-ignore', '--no-index', '--', path))
  const [listing, isOutputIgnored, isProjectIgnored] = await Promise.all([
    requireGit(top, '--literal-pathspecs', 'ls-files', '-z', '--', folder),
    isIgnored(join(folder, 'any-file')),
    // A repository that ignores the whole project cannot tell its sources from its output.
    pathWithin(top, base) ? isIgnored(base) : false,
  ])
  const tracked = (listing ?? '')
    .split('\0')
    .flatMap(path => (path && pathWithin(folder, join(top, path))) || [])
  return { tracked: new Set(tracked), isIgnored: isOutputIgnored && !isProjectIgnored }
}

function pathsIn(aside: string): string[] {
  return filesIn(aside).flatMap(name => (name.endsWith(ending) ? name.slice(0, -ending.length) : []))
}

function removeAside(aside: string): void {
  rmSync(aside, { recursive: true, force: true })
  removeEmptyParents(dirname(dirname(aside)), [join(asideFolder, basename(aside))])
}

/** Returns `path` if it exists, or the file that stands in the place of one of its folders. */
function obstacleTo(top: string, path: string): string | undefined {
  for (let one = path; one !== '.'; one = dirname(one))
    if (stampOf(join(top, one)) !== undefined)
      return one === path || !lstatSync(join(top, one)).isDirectory() ? one : undefined
  return undefined
}

function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK)
    return true
  } catch {
    return false
  }
}
