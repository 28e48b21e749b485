// The block store of an edge, as the copies of partners use it.

import { realClock } from '../../../../base/io/clock.ts'
import { inSlice } from '../../../../base/io/yield.ts'
import { formatCid, parseCid } from '../../../../content/dag/cid.ts'
import { erase } from '../../../../content/deny/guard-blocks.ts'
import type { ContentPart } from '../../../../services/content/content-part.ts'
import type { Network } from '../../../../services/live-network.ts'
import type { CopyStore } from '../copy-store.ts'

export function storeForCopies({ named }: Network, content: ContentPart): CopyStore {
  const { store, blocks, pinnedSites, replication, denied } = content
  return {
    blocksOf: root => cid => blocks.get(cid, { root }),
    async sizeIn(cid, roots) {
      await inSlice()
      const isPart = content.rootsWith(cid).some(root => roots.includes(formatCid(root)))
      return isPart && !denied.hasBlock(cid) ? store.sizeBytes(cid) : undefined
    },
    keep: (root, cid) => void replication.blockUploaded(root, cid, realClock.now()),
    put: block => inSlice().then(() => store.put(block)),
    hold: root => replication.holdUploaded(root, realClock.now()),
    isLost: root => content.isResponsible(root) && !pinnedSites.isComplete(parseCid(root)),
    async erase(root) {
      // An owner can name any version of the host that was ever public.
      if (!named.has(root)) await erase(content, denied, parseCid(root))
    },
    pinnedShare() {
      const { pinnedBytes, bytesMax } = store.usage()
      return pinnedBytes / bytesMax
    },
    bytesMax: () => store.usage().bytesMax,
    denies: (names, root) =>
      !denied.isEmpty &&
      (names.some(name => denied.list.deniesName([name])) ||
        (root !== undefined && denied.hasBlock(parseCid(root)))),
  }
}
