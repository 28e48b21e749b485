// The size of a version, from its root block.

import { withoutFault } from '../../base/fault.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { decodeNode } from '../../content/dag/decode-node.ts'
import { readBlocksFrom } from '../io/read-blocks-from-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

interface Version {
  readonly cid: string | null
  readonly url: string | null
}

/** A size includes the blocks of folders. It is null if the site does not keep the version, or no edge sends it. */
export async function withSizes<V extends Version>(
  edges: readonly NetworkEdge[],
  versions: readonly V[],
  chain?: OpenChain,
): Promise<(V & { readonly bytes: number | null })[]> {
  using blocks = readBlocksFrom(edges, chain)
  const sizeOf = async (root: string): Promise<number | undefined> => {
    const cid = parseCid(root)
    const node = decodeNode(cid, await blocks.get(cid))
    if (node.kind === 'file') return node.sizeBytes
    return 'links' in node ? node.links.reduce((sum, { totalBytes }) => sum + totalBytes, 0) : undefined
  }
  return await Promise.all(
    versions.map(async version => {
      const bytes = version.cid && version.url ? await sizeOf(version.cid).catch(withoutFault) : undefined
      return { ...version, bytes: bytes ?? null }
    }),
  )
}
