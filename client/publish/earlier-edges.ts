// Decides whether the code of a publication is encrypted. Edges of release 42b76520 run public code only.
//
// An edge may claim to be old in order to make code public. So code that has been private stays so, and one old edge
// among new ones does not make a site's first code public.

import { Fault, withoutFault } from '../../base/fault.ts'
import { parseCid } from '../../content/dag/cid.ts'
import type { SelectionOptions } from '../../content/io/excluded-files.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { readBlocksFrom } from '../io/read-blocks-from-edges.ts'
import { addressesOf, type Network, type NetworkEdge } from '../network-profile.ts'
import { edgeReports, requireLive } from '../status.ts'
import { openChain } from '../wallet/chain-access.ts'
import { cidOf } from './point-name.ts'
import { readAccess, type VersionAccess } from './version-access.ts'

interface CodeRequest extends SelectionOptions {
  readonly network: Network
  readonly publicCode?: boolean | undefined
}

/** Faults: publish/discloses, publish/unsupported, net/unreachable, chain/*. */
export async function isCodePrivate(request: CodeRequest, name: string): Promise<boolean> {
  const live = requireLive(await edgeReports(request.network))
  const earlier = live
    .filter(({ status }) => status.content.opensPrivateCode !== true)
    .map(({ edge }) => edge.address)
  if (earlier.length === 0) return request.publicCode !== true
  const what = `these edges run an earlier release: ${earlier.slice(0, 8).join(', ')}`
  if (request.generated?.has(optionsFile))
    throw new Fault('publish/unsupported', `${what}. They cannot run the functions of other hosts`, {
      hint: 'Ask their operators to upgrade.',
    })
  if (request.publicCode) return false
  const present = await liveAccess(
    request,
    name,
    live.map(({ edge }) => edge),
  )
  const isOpen = present !== undefined && present.keyId === undefined
  if (isOpen && (present.hasFunctions || earlier.length === live.length)) return false
  throw new Fault('publish/discloses', `${what}. They cannot run encrypted code`, {
    meaning:
      'Without encryption, everybody could read the code and the files that it guards. Nothing was sent.',
    hint: 'Ask their operators to upgrade, or accept that with --public-code.',
  })
}

/** Returns undefined if no edge has the live version. */
async function liveAccess(
  { network }: CodeRequest,
  name: string,
  edges: readonly NetworkEdge[],
): Promise<VersionAccess | undefined> {
  const addresses = await addressesOf(network)
  await using chain = await openChain({
    rpc: network.rpc,
    addresses,
    walletFile: '',
    passphrase: async () => '',
  })
  const root = cidOf((await readName(chain.reader, addresses, name)).contenthash)
  if (root === undefined) return { hasFunctions: false, keyId: undefined, guards: new Set() }
  using blocks = readBlocksFrom(edges)
  return await readAccess(blocks.get, parseCid(root)).catch(withoutFault)
}
