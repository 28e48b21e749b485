// Reads from the live version of a site at the edges.

import { fileText } from '../../base/bytes.ts'
import { withoutFault } from '../../base/fault.ts'
import { parseCid } from '../../content/dag/cid.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { redirectsBytesMax } from '../../edge/sites/redirects.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { liveEdges } from '../edges/status.ts'
import { readBlocksFrom, readSiteFile } from '../io/read-blocks-from-edges.ts'
import type { Network } from '../network/network-profile.ts'
import { type SiteRequest, siteOf } from '../operations/site-request.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { liveVersion } from './live-version.ts'
import { withPrivateRules } from './private-rules.ts'
import { openChainOf } from './publication-session.ts'

/** `root` is undefined for a name without a site. Faults: chain/*, content/*. */
export async function readLiveVersion<Result>(
  request: SiteRequest,
  read: (get: GetBlock, root: string | undefined) => Promise<Result>,
): Promise<Result> {
  const { network } = request
  const name = await siteOf(request)
  await using chain = await openChainOf(request, network.edges)
  return await readLiveVersionOn(chain, network, name, read)
}

/** Does the same on a chain that is open already. */
export async function readLiveVersionOn<Result>(
  chain: OpenChain,
  network: Network,
  name: string,
  read: (get: GetBlock, root: string | undefined) => Promise<Result>,
): Promise<Result> {
  const edges = await liveEdges(network)
  using blocks = readBlocksFrom(edges, chain)
  const { contenthash } = await readName(chain.reader, chain.addresses, name)
  const root = await liveVersion(network.edges, name, contenthash)
  return await read(withPrivateRules({ chain, edges, name }, blocks.get, root ? [parseCid(root)] : []), root)
}

/** Returns undefined if the live version has no such file, or cannot be read. */
export function readLiveRedirects(request: SiteRequest): Promise<string | undefined> {
  return readLiveText(request, '_redirects', redirectsBytesMax).then(text => text || undefined, withoutFault)
}

/** Returns no text for a missing file. Faults as `readLiveVersion`. */
export function readLiveText(request: SiteRequest, path: string, bytesMax: number): Promise<string> {
  return readLiveVersion(request, async (get, root) => {
    const bytes = root && (await readSiteFile(get, parseCid(root), path, bytesMax))
    return bytes ? fileText(bytes) : ''
  })
}
