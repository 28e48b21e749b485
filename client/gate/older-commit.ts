// Finds a version that would replace newer work: a slow build, a repeated CI job, a stale clone or an old preview.

import { Fault, withoutFault } from '../../base/fault.ts'
import type { VersionNote } from '../../services/publish/api/publisher.ts'
import { cidOf } from '../publish/point-name.ts'
import { siteHistory, versionsRead } from '../publish/version-history.ts'
import { compareCommits } from './commit-order.ts'
import type { Finding, GateOptions } from './gate.ts'
import { type LiveSite, liveContenthash } from './live-site.ts'

export interface CommitOptions extends GateOptions {
  /** Folder in the git repository that is asked whether the version's commit is older than the live one. */
  readonly repository?: string | undefined
}

export interface NextCommit {
  readonly root: string
  readonly commit: string | undefined
  /** Content hash of the site when the build began. */
  readonly liveBeforeBuild?: string | undefined
}

/** Faults: publish/conflict, chain/*. */
export async function findOlderCommit(
  site: LiveSite,
  { root, commit, liveBeforeBuild }: NextCommit,
  repository: string | undefined,
): Promise<Finding[]> {
  const contenthash = liveContenthash(site.rights)
  const liveRoot = cidOf(contenthash)
  if (liveRoot === root) return []
  const notes = commit && liveRoot ? await site.notes() : []
  const live = commitOf(
    notes.filter(({ isPreview }) => !isPreview),
    liveRoot,
  )
  const order = commit && live && commit !== live ? await compareCommits(repository, commit, live) : undefined
  // Of two overlapping CI jobs, the later commit must win even if it finishes last.
  if (order?.kind === 'newer') return []
  if (liveBeforeBuild !== undefined && liveBeforeBuild !== contenthash && order?.kind !== 'older')
    throw new Fault(
      'publish/conflict',
      `${site.name} was changed during the build${live ? `, to commit ${short(live)}` : ''}`,
      {
        meaning: 'This version may lack that change, so it was not made live.',
        hint: `See \`inxt history ${site.name}\`. Merge that change, and publish again.`,
      },
    )
  if (!commit || !live || !order) return []
  const finding = (relation: string, more = ''): Finding => ({
    check: 'older-commit',
    what: `Commit ${short(commit)} ${relation} the live commit ${short(live)}${more}`,
    advice:
      `Publish a commit that contains ${short(live)}, for example after \`git pull\`. ` +
      `To go back, use \`inxt rollback ${site.name}\`.`,
  })
  const diverged = {
    ...finding('does not contain'),
    advice: 'Unless that commit was amended, rebased or squashed, the site loses its changes.',
    isWarning: true,
  }
  if (order.kind === 'older') return [finding('is an ancestor of')]
  if (await wasPublishedBefore(site, notes, commit, live)) return [finding('was first published before')]
  if (order.kind === 'diverged') return [diverged]
  if (!('committedAt' in order)) return []
  // A commit that was made after the live one was published cannot be its ancestor.
  const mayBeAncestor = order.committedAt <= firstNotedAt(notes, live)
  if (order.kind === 'unfetched')
    return [mayBeAncestor ? finding('does not contain', ', which this clone lacks') : diverged]
  // Stopping would also fail the later of two quick pushes.
  const advice = 'A shallow clone cannot tell. Fetch the whole history, so that an older commit is stopped.'
  return mayBeAncestor ? [{ ...finding('may be older than'), advice, isWarning: true }] : []
}

export function commitOf(notes: readonly VersionNote[], root: string | undefined): string | undefined {
  return notes.flatMap(({ versions }) => versions).find(version => version.root === root)?.commit
}

const short = (commit: string): string => commit.slice(0, 7)

/** Returns infinity if no note names the commit. */
function firstNotedAt(notes: readonly VersionNote[], commit: string): number {
  return Math.min(
    ...notes.flatMap(({ at, versions }) => (versions.some(one => one.commit === commit) ? at : [])),
  )
}

/** Reads the history on chain, because a rollback reorders the kept versions and renews their note. */
async function wasPublishedBefore(
  { chain, name }: LiveSite,
  notes: readonly VersionNote[],
  commit: string,
  live: string,
): Promise<boolean> {
  const noted = notes.flatMap(({ versions }) => versions)
  const previewedAt = firstNotedAt(notes, commit)
  const wasLive = notes.some(note => !note.isPreview && note.versions.some(one => one.commit === commit))
  if (!wasLive && previewedAt >= firstNotedAt(notes, live)) return false
  const history = (await siteHistory(chain, name, versionsRead).catch(withoutFault)) ?? []
  const [ours, theirs] = [commit, live].map(wanted =>
    history.findLast(({ cid }) => noted.some(one => one.root === cid && one.commit === wanted)),
  )
  if (theirs === undefined) return false
  if (wasLive) return ours !== undefined && ours.block < theirs.block
  return theirs === history[0] || previewedAt < theirs.at
}
