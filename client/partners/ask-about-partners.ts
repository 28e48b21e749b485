// Reaches the edge that talks to the partners of a private network, as an administrator.

import { Fault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { allSites, grantLifeMsMax, partnersRoot } from '../../registry-contract/signed/upload-grant.ts'
import { type Partner, partnerApi } from '../../services/partners/api.ts'
import { signedGrant } from '../access/signed-grant.ts'
import { askInTurn } from '../edges/ask-in-turn.ts'
import { edgesInRegistry } from '../edges/registry-from-edges.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

interface Signed {
  readonly authorization: string
  readonly timeoutMs: number
}

/** Tries the edges until the one that talks to the partners answers. */
export type Ask = <T>(call: (edge: EdgeEndpoint, signed: Signed) => Promise<T>) => Promise<T>

const timeoutMs = 30_000

export async function partnersOf(chain: OpenChain, wallet: Wallet): Promise<readonly Partner[]> {
  const list = (ask: Ask) => ask((edge, signed) => callEdge(edge, partnerApi.list, signed))
  return (await withEdgesOf(chain, wallet, list)).partners
}

export async function withEdgesOf<T>(
  chain: OpenChain,
  wallet: Wallet,
  use: (ask: Ask, chain: OpenChain) => Promise<T>,
): Promise<T> {
  if (!isPrivateNetwork(chain.addresses))
    throw new Fault('input/invalid', 'only private networks have partners', {
      hint: 'In an open network, the edges of other operators serve your sites already.',
    })
  const channel = await PrivateEdges.open(chain)
  const terms = { name: allSites, root: partnersRoot, untilAt: Date.now() + grantLifeMsMax }
  const authorization = await signedGrant(wallet, { ...terms, holder: channel.holder })
  const edges = await edgesInRegistry(chain)
  const ask: Ask = call =>
    askInTurn(edges, edge => call(channel.encrypted(edge), { authorization, timeoutMs }))
  return await use(ask, chain)
}
