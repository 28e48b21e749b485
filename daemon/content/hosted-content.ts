// Implements the part of the `Host` by which a service reads the block store, and adds versions from outside to it.

import type { CID } from 'multiformats/cid'
import { withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import type { Block } from '../../content/dag/block.ts'
import { formatCid, inlineBytes } from '../../content/dag/cid.ts'
import { deniedFault } from '../../content/deny/guard-blocks.ts'
import { followedSource } from '../../content/ipfs/content-path.ts'
import { siteBlocksMax } from '../../content/replication/pinned-sites.ts'
import type { ContentPart } from '../../services/content/content-part.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { EdgeEvents } from '../../services/edge-events.ts'
import type { HostedContent } from '../../services/host.ts'
import type { Network } from '../../services/live-network.ts'
import { followerOf } from '../../services/privacy/content-rights.ts'
import type { TeamPrivacy } from '../../services/privacy/team-privacy.ts'
import { createUploadQuota } from '../../services/publish/upload-quota.ts'

export function hostedContent(
  { settings }: EdgeContext,
  {
    events,
    network,
    content,
    privacy,
  }: { events: EdgeEvents; network: Network; content: ContentPart; privacy: TeamPrivacy },
): HostedContent {
  const { store, replication, denied, pinnedSites } = content
  const bytesMax = settings['content.siteBytesMax']
  const quota = createUploadQuota({ siteBytesMax: bytesMax, uploadTtlMs: settings['content.uploadTtlMs'] })
  const sourceOf = (label: string) => followedSource(network.follower.registry.lookup(label, 0)?.contenthash)
  return {
    objects: content.objects,
    referenceHolders: content.referenceHolders,
    sourceOf,
    *followingSites() {
      for (const { label, contenthash } of network.follower.registry.names())
        if (followedSource(contenthash) !== undefined) yield label
    },
    followedRoot: network.followed.get,
    setFollowedRoot(label, source, root) {
      if (network.followed.get(label, source) === root) return
      network.followed.set(label, source, root)
      // For all other parts of the edge, a new version is a change of the name.
      if (sourceOf(label) === source)
        events.emit('chain', { labels: [label], edges: false, claims: false, gaps: 0 })
    },
    holdersOf: network.providers,
    async providersOf(cid) {
      const root = formatCid(cid)
      if (denied.has(root) || !((await privacy.isPublic(root)) || (await privacy.isPublicBlock(cid))))
        return []
      // Invented CIDs must not cause searches in the P-Grid.
      const holders = network.named.has(root) ? await network.providers(root) : []
      const self = network.self()
      return holders.length === 0 && self !== undefined && (await store.has(cid)) ? [self] : holders
    },
    async publishedRoots() {
      const published: string[] = []
      for (const root of pinnedSites.roots().complete.map(formatCid))
        if (network.named.isLive(root) && !denied.hasRoot(root) && (await privacy.isPublic(root)))
          published.push(root)
      return published
    },
    async mayReuse(label, root) {
      const permitted = privacy.content.requireVersion(followerOf(label), root).then(() => true)
      return (await permitted.catch(withoutFault)) ?? false
    },
    async store(label, cid, download) {
      const root = formatCid(cid)
      if (denied.hasName(label) || denied.has(root)) throw deniedFault(`this version of ${label}`)
      const upload = privacy.content.openUpload(followerOf(label), root)
      const find = async (block: CID) => ((await upload.mayReuse(block)) ? store.get(block) : undefined)
      const put = async (block: Block): Promise<void> => {
        if (inlineBytes(block.cid) !== undefined) return
        if (!(await store.has(block.cid))) {
          quota.admit(label, root, block.bytes.length, realClock.now())
          await store.put(block)
        }
        upload.received(block.cid)
        replication.blockUploaded(cid, block.cid, realClock.now())
      }
      await download({ find, put, bytesMax, blocksMax: siteBlocksMax(bytesMax) })
      await privacy.content.completeUpload(followerOf(label), root)
      await replication.holdUploaded(cid, realClock.now())
    },
  }
}
