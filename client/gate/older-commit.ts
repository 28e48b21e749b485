// Finds a version that would replace work which its publisher has not seen (docs/publishing/checks.md).

import { Fault } from '../../base/fault.ts'
import type { NotedVersion, VersionNote } from '../../registry-contract/signed/noted-versions.ts'
import { isCiJob } from '../project/git-checkout.ts'
import { jobTrigger } from '../project/job-trigger.ts'
import { git } from '../project/run-git.ts'
import { cidOf } from '../publish/point-name.ts'
import { branchOnceContained, compareCommits, contains, othersCommitted } from './commit-order.ts'
import type { Finding, GateOptions } from './gate.ts'
import { wasPublishedHere } from './published-here.ts'

export interface CommitOptions extends GateOptions {
  /** Folder in the git repository that is asked whether the version has seen the live commit. */
  readonly repository?: string | undefined
}

export interface NextCommit {
  readonly root: string
  readonly commit: string | undefined
  /** Content hash of the site when the build began. */
  readonly liveBeforeBuild?: string | undefined
  /** When the build began, in ms since the epoch. */
  readonly startedAt?: number | undefined
  /** When the version became a preview, if it is being promoted. */
  readonly previewedAt?: number | undefined
}

interface Publisher {
  readonly name: string
  /** Whether it is a deploy key instead of a person. */
  readonly isKey: boolean
  readonly isOwn: boolean
}

export interface LiveHistory {
  readonly name: string
  readonly contenthash: string
  readonly notes: () => Promise<readonly VersionNote[]>
  /** Who published the live version. It costs a request, so it is asked only if something is amiss. */
  readonly publisher: () => Promise<Publisher | undefined>
}

/** Faults: publish/conflict, chain/*. */
export async function findOlderCommit(
  site: LiveHistory,
  next: NextCommit,
  repository: string | undefined,
): Promise<Finding[]> {
  const { commit, liveBeforeBuild = site.contenthash, startedAt = 0, previewedAt = Infinity } = next
  const liveRoot = cidOf(site.contenthash)
  const isChanged = liveBeforeBuild !== site.contenthash
  if (liveRoot === next.root || (!commit && !isChanged)) return []
  const list = (await site.notes()).find(
    ({ isPreview, versions }) => !isPreview && versions.some(({ root }) => root === liveRoot),
  )
  const live = list?.versions.find(({ root }) => root === liveRoot)
  const compare = async (one: string | undefined) =>
    one && live?.commit ? compareCommits(repository, one, live.commit) : 'unknown'
  const trigger = await jobTrigger(commit)
  const order = await compare(commit)
  // A CI job has no reflog, but knows where its branch was before the push.
  const isPushedOver = order !== 'same' && contains(await compare(trigger?.before))
  const isSuccessor = order === 'newer' || isPushedOver
  // The list of kept versions is dated by the start of the job that wrote it.
  const liveStartedAt = list?.at ?? Infinity
  if (isChanged && !isSuccessor && liveStartedAt >= (trigger?.at ?? startedAt))
    throw await conflict(site, live?.commit)
  if (!commit || !list || !live?.commit) return []

  const stop = async (what: string, advice: string, isWarning = false): Promise<Finding[]> => {
    const by = (await site.publisher())?.name ?? 'somebody else'
    const text = `Commit ${short(commit)} ${what} the live commit ${short(live.commit!)}, which ${by} published`
    return [{ check: 'older-commit', what: text, advice, isWarning }]
  }
  const goBack = `To go back, use \`inxt rollback ${site.name}\`.`
  const publishNewest = `Publish the newest commit. ${goBack}`
  const isJob = isCiJob(process.env)
  const isLate = liveStartedAt >= Math.min(trigger?.at ?? Infinity, previewedAt)
  const wasReplaced = order !== 'same' && list.versions.some(version => version.commit === commit)
  // Only a new push brings a commit back.
  if (isJob && wasReplaced && (isLate || !isPushedOver))
    return stop('was replaced by', `A repeated job would bring it back. Push a new commit. ${goBack}`)
  if (contains(order) ? !live.isModified : isPushedOver) return []
  // A runner may use one clone for all jobs, so that its memory would let a repeated job through.
  const mayRemember = repository !== undefined && (!isJob || contains(order))
  if (mayRemember && (await remembers(repository, site.name, commit, live))) return []
  if (order === 'older') return stop('is an ancestor of', `Run \`git pull\` first. ${goBack}`)
  if (order === 'lacks')
    return stop('does not contain', 'Pull or merge that commit, so that the site keeps its changes.')
  if (order === 'unknown') {
    if (wasReplaced) return stop('was replaced by', publishNewest)
    return isLate ? stop('was pushed or previewed before', publishNewest) : []
  }
  const by = await site.publisher()
  // The changes in a job's checkout come from its build.
  if (by?.isKey || (by?.isOwn && isJob)) return []
  return by?.isOwn || repository === undefined || (await othersCommitted(repository, live.commit, commit))
    ? stop(
        'may lack the uncommitted changes to',
        'If they were not committed since, the site loses them.',
        true,
      )
    : stop('lacks the uncommitted changes to', 'Have them committed, and pull.')
}

/** Whether the clone has published the live version, or its branch once contained it. */
async function remembers(
  repository: string,
  name: string,
  commit: string,
  live: NotedVersion,
): Promise<boolean> {
  // What the clone remembers says nothing about an old preview.
  if ((await git(repository, 'rev-parse', 'HEAD')) !== commit) return false
  if (await wasPublishedHere(repository, name, live)) return true
  return !live.isModified && (await branchOnceContained(repository, live.commit!))
}

async function conflict(site: LiveHistory, commit: string | undefined): Promise<Fault> {
  const by = (await site.publisher())?.name
  const details = `${commit ? `, to commit ${short(commit)}` : ''}${by ? `, by ${by}` : ''}`
  return new Fault('publish/conflict', `${site.name} was changed during the build${details}`, {
    meaning: 'This version may lack that change, so it was not made live.',
    hint: `See \`inxt history ${site.name}\`. If the site lacks your change, publish a commit that contains both.`,
  })
}

export function commitOf(notes: readonly VersionNote[], root: string | undefined): string | undefined {
  return notes.flatMap(({ versions }) => versions).find(version => version.root === root)?.commit
}

const short = (commit: string): string => commit.slice(0, 7)
