// Reads from the live version of a site at the edges.

import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { liveEdges } from '../edges/status.ts'
import { readBlocksFrom } from '../io/read-blocks-from-edges.ts'
import { type SiteRequest, siteOf } from '../operations/site-request.ts'
import { liveVersion } from './follow-source.ts'
import { openChainOf } from './publication-session.ts'

/** `root` is undefined for a name without a site. Faults: chain/*, content/*. */
export async function readLiveVersion<Result>(
  request: SiteRequest,
  read: (get: GetBlock, root: string | undefined) => Promise<Result>,
): Promise<Result> {
  const { network } = request
  const name = await siteOf(request)
  await using chain = await openChainOf(request, network.edges)
  using blocks = readBlocksFrom(await liveEdges(network), chain)
  const { contenthash } = await readName(chain.reader, chain.addresses, name)
  return await read(blocks.get, await liveVersion(network.edges, name, contenthash))
}
