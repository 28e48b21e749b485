// Publishes a folder as a site that every live edge serves. The order makes it safe to stop at any time: hash the
// files, own the name, upload missing blocks, wait until two edges store all of them, run the smoke test, change the
// chain, wait until every live edge answers with the new CID. Another run continues where the last one stopped.
// A private network takes the upload for a free name first.

import { formatCid } from '../../content/dag/cid.ts'
import { inspectCommit } from '../gate/check-version.ts'
import { passGate } from '../gate/gate.ts'
import { liveSiteOf } from '../gate/live-site.ts'
import { notePublished } from '../gate/published-here.ts'
import { jobTrigger } from '../project/job-trigger.ts'
import { PublicationTest, type TestedVersion } from '../smoke-test/publication-test.ts'
import type { DataChanges } from './data-changes.ts'
import { type FolderRequest, type FolderSummary, prepareUpload, type StoredCode } from './hash-and-upload.ts'
import { localTree } from './read-local-folder.ts'
import { ReplacedVersion, type Replacement } from './replaced-version.ts'
import type { StoredSite } from './store-copies.ts'

export type PublishRequest = FolderRequest

export interface Publication extends FolderSummary, StoredSite, StoredCode, TestedVersion, Replacement {}

/**
 * `changes` receives the migrations that `onStored` applies. Faults: name/*, config/unreadable, content/*, publish/*,
 * chain/*, net/unreachable.
 */
export async function publishFolder(request: PublishRequest, changes?: DataChanges): Promise<Publication> {
  const { source, dropEarlier, newKey, liveBeforeBuild } = request
  const startedAt = (await jobTrigger(source?.commit))?.at ?? request.startedAt
  await using stack = new AsyncDisposableStack()
  const { session, owned, imported, upload } = await prepareUpload(request, true, stack)
  const { root } = imported
  const next = { name: owned, root, get: localTree(imported).get, isEncrypted: !!request.siteKey }
  using replaced = new ReplacedVersion(owned, session.blocks.get, { ...localTree(imported), root })
  using test = new PublicationTest(session, request, next)
  const originWarning = await replaced.keepOrigin(request)
  const commit = { root: formatCid(root), commit: source?.commit, liveBeforeBuild, startedAt }
  const inspecting = inspectCommit(liveSiteOf(session, owned.label), commit, request)
  inspecting.catch(() => {})
  const { ensureStored, ...summary } = await upload()
  const { findings, changes: changedFiles } = await replaced.inspect(() => session.notes(owned.label))
  await passGate([...(await inspecting), ...findings], request)
  await ensureStored()
  const live = await test.deploy({
    holders: summary.holders,
    changes,
    prepare: () => request.onStored?.({ name: summary.name, root: summary.root }),
    goLive: () =>
      session.goLive(owned, root, ensureStored, {
        source: source ?? {},
        startedAt,
        dropEarlier,
        newKey,
        changes: changedFiles,
      }),
  })
  await notePublished(request.repository, owned.label, commit)
  if (originWarning !== undefined) request.onWarning?.(originWarning)
  return { ...summary, ...live, ...(await replaced.describe()) }
}
