// Keeps the files of earlier builds out of a build's output, and deletes only those that a build has created.
//
// A known generator starts with an empty folder. Any other command may read its output, or keep a cache that says what
// is there. It loses only the files that were created for a preview or on another branch.

import { lstatSync } from 'node:fs'
import { join, relative } from 'node:path'
import { listed } from '../../base/text/counted.ts'
import { type BuiltFile, readBuildRecord, stampOf, writeBuildRecord } from './build-record.ts'
import { currentBranch, defaultBranch } from './git-checkout.ts'
import { filesIn, moveFile, privateFolder, putBack, removeEmptyParents, setAside } from './output-files.ts'
import { repositoryOf } from './repository.ts'
import { git } from './run-git.ts'
import { pathWithin } from './site-draft.ts'

export interface OutputOptions {
  /** Real path of the project. */
  readonly base: string
  /** Branch of a build that is not for the live site. */
  readonly draft: string | undefined
  /** Whether the build is known to write its whole output again. */
  readonly startsEmpty: boolean
  /** Whether files of unknown origin are taken out of the site, instead of being left to the gate. */
  readonly hidesLeftovers: boolean
  /** Whether the output is being served and edited, so that nothing is moved. */
  readonly isWatched: boolean
  readonly onNote: (text: string) => void
}

/** File times come from a clock that lags by up to one tick of the kernel. */
const tickMs = 10

export class BuildOutput {
  /** Real path. */
  readonly folder: string
  readonly #options: OutputOptions
  #built = new Map<string, BuiltFile>()
  #tracked = new Set<string>()
  /** Stamps of the files that the build finds. */
  #before = new Map<string, string | undefined>()
  #aside = new Set<string>()
  #isEmptied = false
  #checkout: string | undefined

  constructor(folder: string, options: OutputOptions) {
    this.folder = folder
    this.#options = options
  }

  /** Call it before the build. */
  async prepare(): Promise<void> {
    const { base, draft, startsEmpty, isWatched } = this.#options
    const knowsTracked = await this.#load()
    await this.#save([], { draft, startedAt: Date.now() - tickMs })
    // Any other folder has the sources, or may be in use by a web server.
    const isOwn =
      pathWithin(repositoryOf(base) ?? base, this.folder) && pathWithin(this.folder, base) === undefined
    if (isOwn && knowsTracked && !isWatched) {
      this.#isEmptied = startsEmpty
      const isStale = (path: string) => this.#isOfOtherDraft(path) && this.#built.get(path)!.isCreated
      this.#aside = new Set(
        setAside(
          this.folder,
          this.#files().filter(path => startsEmpty || isStale(path)),
        ),
      )
    }
    this.#before = new Map(this.#files().map(path => [path, this.#stamp(path)]))
  }

  /** Replaces `prepare` for a folder that is known only after the build. */
  async discover(startedAt: number): Promise<void> {
    await this.#load()
    const written = new Set(this.#writtenSince(startedAt - tickMs))
    this.#before = new Map(
      this.#files().map(path => [path, written.has(path) ? undefined : this.#stamp(path)]),
    )
  }

  /** Call it after the build. After a failure, all files come back. */
  async finish(isComplete: boolean): Promise<void> {
    const { startsEmpty, isWatched, draft } = this.#options
    const written = new Set(this.#files().filter(path => this.#before.get(path) !== this.#stamp(path)))
    // In a folder with handwritten pages, a new file may have been saved by its author during the build.
    const isEdited =
      isWatched ||
      [...this.#tracked, ...this.#before.keys()].some(
        path => path.endsWith('.html') && !written.has(path) && !this.#built.has(path),
      )
    for (const path of written)
      this.#remember(path, draft, !this.#before.has(path) && (startsEmpty || !isEdited))
    const obsolete = [...this.#aside].filter(
      path => isComplete && !written.has(path) && this.#built.get(path)?.isCreated,
    )
    for (const path of putBack(this.folder, new Set(obsolete))) {
      const file = this.#built.get(path)
      if (file !== undefined) this.#built.set(path, { ...file, stamp: this.#stamp(path) })
    }
    this.#note('removed, because only an earlier build wrote them', obsolete)
    const unwritten = this.#files().filter(path => !written.has(path))
    const isLeftover = (path: string) => (isComplete && this.#aside.has(path)) || this.#isOfOtherDraft(path)
    if (isComplete && !isWatched) {
      const kept = unwritten.filter(path => this.#built.has(path) && !isLeftover(path))
      this.#note('kept from an earlier build, because the command may be incremental', kept)
      if (this.#isEmptied && this.#options.hidesLeftovers) this.#hide(unwritten.filter(isLeftover))
    }
    await this.#save(unwritten.filter(isLeftover))
  }

  /** Returns false if git cannot say which files it tracks. */
  async #load(): Promise<boolean> {
    const { folder } = this
    const { base, draft } = this.#options
    const top = repositoryOf(folder)
    const [{ files, unfinished }, tracked, branch, main] = await Promise.all([
      readBuildRecord(folder),
      top === undefined ? '' : git(top, '--literal-pathspecs', 'ls-files', '-z', '--', folder),
      currentBranch(base),
      defaultBranch(base),
    ])
    this.#checkout = draft !== undefined || branch !== main ? branch : undefined
    this.#tracked = new Set(
      tracked?.split('\0').flatMap(path => pathWithin(folder, join(top ?? '', path)) ?? []),
    )
    for (const file of files)
      this.#built.set(file.path, {
        ...file,
        isCreated: file.isCreated && file.stamp === this.#stamp(file.path),
      })
    if (unfinished !== undefined)
      for (const path of this.#writtenSince(unfinished.startedAt))
        this.#remember(path, unfinished.draft, false)
    this.#note('put back after an interrupted build', putBack(folder))
    return tracked !== undefined
  }

  #remember(path: string, draft: string | undefined, isNew: boolean): void {
    const earlier = this.#built.get(path)
    // If a preview only changes a file, the live site may need it. The gate finds that out.
    const isCreated =
      isNew || (earlier?.isCreated === true && (draft === undefined || earlier.draft !== undefined))
    this.#built.set(path, { path, stamp: this.#stamp(path), draft, checkout: this.#checkout, isCreated })
  }

  #isOfOtherDraft(path: string): boolean {
    const draft = this.#built.get(path)?.draft
    return draft !== undefined && draft !== this.#options.draft
  }

  #hide(paths: readonly string[]): void {
    const { folder } = this
    // Hugo's own cleaning spares hidden folders too, such as .well-known.
    const moved = paths.filter(
      path => !path.startsWith('.') && moveFile(join(folder, path), join(folder, privateFolder, path)),
    )
    removeEmptyParents(folder, moved)
    this.#note(
      `moved to its unpublished folder ${privateFolder}, because the build did not write them`,
      moved,
    )
  }

  async #save(leftovers: readonly string[], unfinished?: { draft: string | undefined; startedAt: number }) {
    await writeBuildRecord(this.folder, {
      files: this.#files().flatMap(path => this.#built.get(path) ?? []),
      leftovers: leftovers.map(path => ({ path, stamp: this.#stamp(path) })),
      unfinished,
      base: this.#options.base,
    }).catch(({ message }) => {
      if (!unfinished) this.#options.onNote(`files of other builds may go live unnoticed: ${message}`)
    })
  }

  /** Leaves out tracked files, which belong to the checkout. */
  #files(): string[] {
    return filesIn(this.folder).filter(path => !this.#tracked.has(path))
  }

  #writtenSince(at: number): string[] {
    return this.#files().filter(path => lstatSync(join(this.folder, path)).ctimeMs >= at)
  }

  #stamp(path: string): string {
    return stampOf(join(this.folder, path)) ?? ''
  }

  #note(what: string, paths: readonly string[]): void {
    if (paths.length > 0)
      this.#options.onNote(`files of ${relative('.', this.folder) || '.'} were ${what}: ${listed(paths)}`)
  }
}
