// The main thread's work for the content of workers: fetching, eviction, replication and compression.

import type { IncomingCall } from '../../base/io/threads/link.ts'
import type { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import { parseCid } from '../../content/dag/cid.ts'
import type { Source } from '../../content/store/local-blocks.ts'
import type { Content } from '../../edge/dependencies.ts'
import { sourceFileOf } from '../../edge/sites/compressed-variants.ts'
import type { ContentPart } from '../../services/content/content-part.ts'
import type { SharedVariants } from '../../services/content/open-compressed-variants.ts'
import { contentTopics as topics } from './content-topics.ts'
import { shareDenyList } from './share-deny-list.ts'

interface SharedContent extends Partial<Pick<ContentPart, 'denied' | 'onDenyListChange'>> {
  readonly store: Pick<ContentPart['store'], 'files' | 'touch'>
  readonly blocks: Pick<ContentPart['blocks'], 'get' | 'memory'>
  readonly replication: Pick<ContentPart['replication'], 'siteRequested'>
}

/** `served` is the content of the main thread's pipeline, with guarded files. */
export function shareContent(
  group: ThreadGroup,
  { store, blocks, replication, denied, onDenyListChange }: SharedContent,
  served: Pick<Content, 'read' | 'block'>,
  variants: SharedVariants,
): void {
  // A thread has the list before the answer to `open`.
  if (denied && onDenyListChange) shareDenyList(group, { denied, onDenyListChange })
  group.handle(topics.open, () => ({ files: store.files, blocks: blocks.memory, variants: variants.memory }))
  group.handle(topics.fetch, async ({ cid, root, position }, call) => {
    let source: Source | undefined
    const bytes = await blocks.get(parseCid(cid), {
      root: parseCid(root),
      signal: call.signal,
      onSource: found => (source = found),
      ...(position && { position }),
    })
    return { bytes: transferred(bytes, call), source: source! }
  })
  group.handle(topics.block, async ({ cid, site, client }, call) => {
    const bytes = await served.block(
      cid,
      site,
      client === undefined ? undefined : { client, signal: call.signal },
    )
    return bytes && transferred(bytes, call)
  })
  group.handle(topics.used, used => {
    for (const key of used.blocks) store.touch(key)
    for (const root of used.roots) replication.siteRequested(root)
  })
  group.handle(topics.schedule, file => variants.schedule(sourceFileOf(served, file), file.coding))
  group.handle(topics.compressNow, async (file, call) => {
    const made = await variants.compressNow(sourceFileOf(served, file), file.coding, file.client, file.waitMs)
    return made && { tag: made.tag, bytes: transferred(made.bytes, call) }
  })
}

/** Moves a copy, because others may hold the original, which may also be a view of a larger buffer. */
function transferred(bytes: Uint8Array, call: IncomingCall): Uint8Array {
  const copy = new Uint8Array(bytes)
  call.transfer.push(copy.buffer)
  return copy
}
