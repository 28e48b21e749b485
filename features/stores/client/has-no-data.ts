// Recognises a static site of an open network that has never trusted an edge, and so has no stored data.

import { withoutFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import type { SiteRequest } from '../../../client/operations/site-request.ts'
import { codeFile } from '../../../client/publish/internal-paths.ts'
import { readLiveVersion } from '../../../client/publish/read-live-version.ts'
import { readTrust } from '../../../client/trust/read-trust.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import { resolvePath } from '../../../content/dag/resolve-path.ts'
import { trustApi } from '../../../services/trust/api.ts'

const timeoutMs = 5000

/** Faults: those of `readTrust` and `readLiveVersion`. */
export async function hasNoData(chain: OpenChain, request: SiteRequest, name: string): Promise<boolean> {
  const { edges } = request.network
  if (chain.addresses.builtIn !== undefined || (await readTrust(chain, edges, name))) return false
  // After a hand-over, the edges keep the data by the list of the seller.
  const asked = edges.map(edge =>
    callEdge(edge, trustApi.read, { params: { name }, timeoutMs }).catch(withoutFault),
  )
  if ((await Promise.all(asked)).some(answer => answer?.list ?? answer?.inherited)) return false
  return readLiveVersion(
    request,
    async (get, root) => !root || (await resolvePath(get, parseCid(root), codeFile)).kind !== 'file',
  )
}
