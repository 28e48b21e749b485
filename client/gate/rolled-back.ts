// Finds a commit that was taken off the site, and that a version would bring back.

import { cidOf } from '../publish/point-name.ts'
import { compareCommits, contains } from './commit-order.ts'
import type { Finding } from './gate.ts'
import type { LiveHistory, NextCommit } from './older-commit.ts'

/** After a rollback, the live version has replaced one with a newer commit. Faults: chain/*. */
export async function findRolledBack(
  site: Pick<LiveHistory, 'contenthash' | 'notes'>,
  { root, commit }: NextCommit,
  repository: string | undefined,
): Promise<Finding[]> {
  const liveRoot = cidOf(site.contenthash)
  if (!commit || root === liveRoot) return []
  const [live, replaced] = (await site.notes()).flatMap(({ isPreview, versions }) => {
    const position = versions.findIndex(version => version.root === liveRoot)
    return isPreview || position < 0 ? [] : [versions[position], versions[position + 1]]
  })
  if (!live?.commit || !replaced?.commit) return []
  if ((await compareCommits(repository, replaced.commit, live.commit)) !== 'newer') return []
  if (!contains(await compareCommits(repository, commit, replaced.commit))) return []
  return [
    {
      check: 'older-commit',
      what: `This version contains commit ${replaced.commit.slice(0, 7)}, which was rolled back`,
      advice: 'Unless you have corrected or reverted its changes, they go live again.',
      isQuestion: true,
    },
  ]
}
