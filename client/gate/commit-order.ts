// What a clone knows about the order of two commits. Nothing is fetched.

import { git } from '../project/run-git.ts'

/** `lacks`: neither commit contains the other, or a clone with the whole history does not have the live one. */
export type CommitOrder = 'same' | 'newer' | 'older' | 'lacks' | 'unknown'

/** Their hashes must fit into a command line of Windows. */
const reflogEntriesMax = 400

const isHash = (text: string): boolean => /^[0-9a-f]{40,64}$/.test(text)

/** Tells how `commit` relates to `live`. */
export async function compareCommits(
  folder: string | undefined,
  commit: string,
  live: string,
): Promise<CommitOrder> {
  if (commit === live) return 'same'
  if (folder === undefined || ![commit, live].every(isHash)) return 'unknown'
  const header = (await git(folder, 'cat-file', 'commit', commit))?.split('\n\n', 1)[0]
  if (header === undefined) return 'unknown'
  // The object names its parents even in a shallow clone.
  if (header.includes(`\nparent ${live}\n`)) return 'newer'
  const base = await git(folder, 'merge-base', commit, live)
  if (base === live) return 'newer'
  if (base === commit) return 'older'
  if (base !== undefined) return 'lacks'
  return (await git(folder, 'rev-parse', '--is-shallow-repository')) === 'false' ? 'lacks' : 'unknown'
}

export const contains = (order: CommitOrder): boolean => order === 'same' || order === 'newer'

/** Reads the reflog of the current branch, as `git push --force-if-includes` does. */
export async function branchOnceContained(folder: string, commit: string): Promise<boolean> {
  const branch = await git(folder, 'symbolic-ref', '--quiet', 'HEAD')
  const tips = branch && (await git(folder, 'rev-list', '-g', `-${reflogEntriesMax}`, branch, '--'))
  return !!tips && (await git(folder, 'merge-base', commit, ...new Set(tips.split('\n')))) === commit
}

/** Whether somebody other than the user of this clone has written a commit after `since`. */
export async function othersCommitted(folder: string, since: string, commit: string): Promise<boolean> {
  const [own, authors] = await Promise.all([
    git(folder, 'config', 'user.email'),
    git(folder, 'log', '--no-show-signature', '--format=%ae', `${since}..${commit}`, '--'),
  ])
  return authors === undefined || authors.split('\n').some(author => author !== '' && author !== own)
}
