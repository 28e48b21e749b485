// What a clone knows about the order of two commits. Nothing is fetched.

import { git } from '../project/run-git.ts'

export type CommitOrder =
  | { readonly kind: 'newer' | 'older' | 'diverged' | 'unknown' }
  /** `unfetched`: the clone has its whole history, but not the live commit. */
  | { readonly kind: 'unfetched' | 'shallow'; readonly committedAt: number }

const isHash = (text: string): boolean => /^[0-9a-f]{40,64}$/.test(text)

/** Tells how `commit` relates to another commit `live`. */
export async function compareCommits(
  folder: string | undefined,
  commit: string,
  live: string,
): Promise<CommitOrder> {
  if (folder === undefined || ![commit, live].every(isHash)) return { kind: 'unknown' }
  const header = (await git(folder, 'cat-file', 'commit', commit))?.split('\n\n', 1)[0]
  if (header === undefined) return { kind: 'unknown' }
  // The object names its parents even in a shallow clone.
  if (header.includes(`\nparent ${live}\n`)) return { kind: 'newer' }
  const base = await git(folder, 'merge-base', commit, live)
  if (base === live) return { kind: 'newer' }
  if (base === commit) return { kind: 'older' }
  const isShallow = (await git(folder, 'rev-parse', '--is-shallow-repository')) !== 'false'
  if (!isShallow && (await git(folder, 'cat-file', '-e', live)) !== undefined) return { kind: 'diverged' }
  // Git rounds the time down to seconds.
  return {
    kind: isShallow ? 'shallow' : 'unfetched',
    committedAt: (Number(/^committer .* (\d+) \S+$/m.exec(header)?.[1]) + 1) * 1000,
  }
}
