// Publishes a folder as a site that every live edge serves. The order makes it safe to stop at any time: hash the
// files, own the name, upload missing blocks, wait until two edges store all of them, try the functions, change the
// chain, wait until every live edge answers with the new root. Another run continues where the last one stopped.

import { type FolderRequest, type FolderSummary, type StoredCode, storeFolder } from './hash-and-upload.ts'
import type { LiveVersion } from './publication-session.ts'
import type { StoredSite } from './store-copies.ts'
import { goLiveIfWorking } from './try-version.ts'

export type PublishRequest = FolderRequest

export interface Publication extends FolderSummary, StoredSite, StoredCode, LiveVersion {}

/** Faults: name/*, config/unreadable, content/*, publish/*, chain/*, net/unreachable. */
export async function publishFolder(request: PublishRequest): Promise<Publication> {
  const { source, dropEarlier, newKey } = request
  await using stack = new AsyncDisposableStack()
  const { session, owned, imported, summary } = await storeFolder(request, true, stack)
  const version = { ...summary, name: owned, hasFunctions: imported.hasFunctions }
  const live = await goLiveIfWorking(session, version, request, () =>
    session.goLive(owned, imported.root, { source, dropEarlier: dropEarlier || newKey }),
  )
  return { ...summary, ...live }
}
