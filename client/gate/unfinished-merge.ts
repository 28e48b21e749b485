// Finds a merge that is not finished, whose files may have conflict markers.

import { requireFolder } from '../../content/io/scan-folder.ts'
import { repositoryOf } from '../project/repository.ts'
import { git } from '../project/run-git.ts'
import type { Flaw } from './flaw.ts'
import { listFiles } from './ignored-files.ts'

/** Fault config/unreadable. */
export async function findUnfinishedMerge(folder: string): Promise<Flaw | undefined> {
  const repository = repositoryOf(requireFolder(folder))
  if (repository === undefined) return undefined
  const [conflicts, uncommitted] = await Promise.all([
    // A rebase, a cherry-pick and `git stash pop` leave conflicts too.
    listFiles(repository, '--unmerged'),
    // MERGE_HEAD still exists while the hook post-merge runs, but HEAD then contains it.
    git(repository, 'rev-list', '-1', '--ignore-missing', 'MERGE_HEAD', '--not', 'HEAD', '--'),
  ])
  if (!conflicts?.size && !uncommitted) return undefined
  return {
    check: 'unfinished-merge',
    what: 'The repository has an unfinished merge',
    advice: 'Finish or abort it, as `git status` explains.',
    isIn: async () => false,
  }
}
