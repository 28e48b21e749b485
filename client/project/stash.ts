// Keeps the files that a build displaces from its output folder. Like `git stash`, it stores them outside the working
// tree, where no development server watches (docs/design/publishing.md).

import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { withoutFault } from '../../base/fault.ts'
import { recordFolder } from './build-record.ts'
import { filesIn, moveFile, removeEmptyFolders, removeIfEmpty } from './output-files.ts'
import { repositoryOf } from './repository.ts'
import { git } from './run-git.ts'

export const stashDays = 30
/** Number of recent builds of which everything is kept, whatever the clock says. */
const buildsKeptWhole = 3

/** Subfolders of a build's stash. Each has its files under the paths that they had in the output. */
export type StashPart = 'before' | 'copies' | 'undone' | 'interrupted' | 'replaced'

const nameFor = (at: number): string => new Date(at).toISOString().replaceAll(':', '')

export class Stash {
  readonly #folder: string

  private constructor(folder: string) {
    this.#folder = folder
  }

  /** Creates the stash of one build. Both arguments are real paths. */
  static async create(base: string, output: string): Promise<Stash> {
    const gitFolder = await git(base, 'rev-parse', '--absolute-git-dir').catch(withoutFault)
    const name = encodeURIComponent(relative(repositoryOf(base) ?? base, output))
    const inCache = join(recordFolder(output), 'stash')
    for (const home of gitFolder ? [join(gitFolder, 'inxt-stash', `of-${name}`), inCache] : [inCache])
      try {
        mkdirSync(home, { recursive: true })
        return new Stash(mkdtempSync(join(home, `${nameFor(Date.now())}-`)))
      } catch {
        // The folder is read-only, or belongs to another user.
      }
    return new Stash(join(mkdtempSync(join(tmpdir(), 'inxt-stash-')), nameFor(Date.now())))
  }

  pathOf(part: StashPart, path = ''): string {
    return join(this.#folder, part, path)
  }

  /** Shortens the life of the files that the output has a replacement for, and deletes what has expired. */
  close(isReplaced: (stashed: string, path: string) => boolean): void {
    const home = dirname(this.#folder)
    try {
      for (const part of ['before', 'copies', 'undone'] as const) {
        const paths = filesIn(this.pathOf(part)).filter(path => isReplaced(this.pathOf(part, path), path))
        for (const path of paths) moveFile(this.pathOf(part, path), this.pathOf('replaced', join(part, path)))
        removeEmptyFolders(this.pathOf(part))
      }
      removeIfEmpty(this.#folder)
      const expired = nameFor(Date.now() - stashDays * 86_400_000)
      for (const name of readdirSync(home).sort().slice(0, -buildsKeptWhole)) {
        rmSync(join(home, name, name < expired ? '' : 'replaced'), { recursive: true, force: true })
        removeIfEmpty(join(home, name))
      }
    } catch {
      // The files only stay longer, which is no reason to fail a publication.
    }
  }
}
