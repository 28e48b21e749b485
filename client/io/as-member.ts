// Lets a command read what a team hides from unauthenticated clients: it sends the grant of its wallet.

import type { JsonRoute } from '../../base/api/response.ts'
import type { ResponseOf } from '../../base/api/route.ts'
import { isFault, withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeCall, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { allSites, grantLifeMsMax, versionsRoot } from '../../registry-contract/signed/upload-grant.ts'
import { signedGrant } from '../access/signed-grant.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { PrivateEdges } from './private-edges.ts'

type Way = { readonly edge: EdgeEndpoint; readonly authorization: string }
type WayTo = (edge: EdgeEndpoint) => Way

/** One grant serves a whole command. */
const ways = new WeakMap<OpenChain, Promise<WayTo | undefined>>()

/** Sends the grant from now on, without waiting for a refusal. */
export function actAsMember(chain: OpenChain, wallet: Wallet, edges: Promise<PrivateEdges>): void {
  const way = edges.then(opened => signWay(wallet, opened))
  // The error is thrown later, if the channel is used.
  way.catch(() => {})
  ways.set(chain, way)
}

export function actsAsMember(chain: OpenChain): boolean {
  return chain.addresses.builtIn !== undefined && ways.has(chain)
}

/** Returns undefined on an open network, or if no wallet signs. Throws the Faults of the chain. */
export async function wayAsMember(chain: OpenChain, edge: EdgeEndpoint): Promise<Way | undefined> {
  return chain.addresses.builtIn === undefined ? undefined : wayWithGrant(chain, edge)
}

/** Like `wayAsMember`, for a route that needs the grant on every network. */
export async function wayWithGrant(chain: OpenChain, edge: EdgeEndpoint): Promise<Way | undefined> {
  return (await ways.getOrInsertComputed(chain, () => openWay(chain)))?.(edge)
}

async function openWay(chain: OpenChain): Promise<WayTo | undefined> {
  const wallet = await chain.usedWallet().catch(withoutFault)
  if (wallet === undefined) return undefined
  return signWay(wallet, await PrivateEdges.open(chain))
}

async function signWay(wallet: Wallet, edges: PrivateEdges): Promise<WayTo | undefined> {
  const terms = {
    name: allSites,
    root: versionsRoot,
    untilAt: Date.now() + grantLifeMsMax,
    holder: edges.holder,
  }
  const authorization = await signedGrant(wallet, terms).catch(withoutFault)
  if (authorization === undefined) return undefined
  return edge => ({ edge: edges.encrypted(edge), authorization })
}

/** Calls a route with `isForTeam`. Faults as `callEdge`. */
export async function callAsMember<R extends JsonRoute>(
  chain: OpenChain,
  edge: EdgeEndpoint,
  route: R,
  call: EdgeCall<R>,
): Promise<ResponseOf<R>> {
  const send = callEdge as (edge: EdgeEndpoint, route: R, call: EdgeCall<R>) => Promise<ResponseOf<R>>
  const known = actsAsMember(chain) ? await wayAsMember(chain, edge) : undefined
  if (known !== undefined) return send(known.edge, route, { ...call, authorization: known.authorization })
  try {
    return await send(edge, route, call)
  } catch (error) {
    const way = isFault(error, 'access/denied') ? await wayAsMember(chain, edge) : undefined
    if (way === undefined) throw error
    return send(way.edge, route, { ...call, authorization: way.authorization })
  }
}
