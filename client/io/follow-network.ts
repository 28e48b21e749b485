// Brings the profile of a private network up to date, because its servers move, join and are removed over the years.

import * as v from 'valibot'
import { withoutFault } from '../../base/fault.ts'
import { edgeUrls, parseEdgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import { EdgeRpc } from '../../registry-contract/built-in/io/edge-rpc.ts'
import { findEdges } from '../../registry-contract/built-in/io/find-edges.ts'
import { followAgain, followEdges } from '../../registry-contract/built-in/io/follow-edges.ts'
import { offerWalletFile } from '../../registry-contract/built-in/io/offer-keys.ts'
import { type Addresses, parseAddresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { keyVariableFile } from '../../registry-contract/io/wallet/wallet-file.ts'
import { knownBlock, type Network } from '../network/network-profile.ts'
import { askEpoch } from './ask-epoch.ts'
import { keepFirstReads } from './first-reads.ts'

/** Keeps the known edges if none answers. Fault chain/disputed. */
export async function followNetwork(network: Network, addresses: Addresses): Promise<Network> {
  const { suffix, chainId, builtIn } = addresses
  const known = parseEdgeUrls(network.rpc)
  const askSuccessors = async (): Promise<string | undefined> => {
    // Without that block, the chain of a removed server would pass too.
    if (network.block === undefined) return undefined
    // The proof downloads the chain, which may need a key.
    for (const file of [network.walletFile, keyVariableFile]) await offerWalletFile(network.addresses, file)
    const found = await findEdges({ suffix, known, genesis: builtIn!.genesis, newest: network.block })
    return found.length === 0 ? undefined : followEdges({ suffix, chainId, known: found, askEpoch })
  }
  const following = followEdges({ suffix, chainId, known, askEpoch })
  // The edge that was chosen last time is nearly always chosen again.
  await using stack = new AsyncDisposableStack()
  const likely = stack.adopt(new EdgeRpc(edgeUrls(known.slice(0, 1))), one => one.close())
  const likelyEdges = edgesOfChain(likely, addresses).catch(() => undefined)
  const rpc = (await following) ?? (await askSuccessors())
  if (rpc === undefined) return withEndpoints(network, network.rpc)
  const present = parseEdgeUrls(rpc)
  const isLikelyChosen = edgeUrls(present.slice(0, 1)) === edgeUrls(known.slice(0, 1))
  const edges = isLikelyChosen ? await likelyEdges : undefined
  if (edges !== undefined) keepFirstReads(addresses, rpc, edges)
  const gone = known.filter(({ peerKey }) => !present.some(edge => edge.peerKey === peerKey))
  const block = (gone.length === 0 && network.block) || (await newestBlock(edgeUrls(present.slice(0, 1))))
  return { ...withEndpoints(network, rpc), block }
}

/** Returns undefined if the edge has another chain. Faults: chain/*. */
async function edgesOfChain(rpc: EdgeRpc, addresses: Addresses): Promise<Network['edges'] | undefined> {
  const { edgesInRegistry } = await import('../edges/registry-from-edges.ts')
  const [chainId, edges] = await Promise.all([
    rpc.call('eth_chainId', []),
    edgesInRegistry({ rpc, addresses, edges: [] }),
  ])
  return Number(chainId) === addresses.chainId ? edges : undefined
}

/** Also drops removed servers from `edges`, which commands ask whenever the chain does not answer. */
function withEndpoints(network: Network, rpc: string): Network {
  const keys = parseEdgeUrls(rpc).map(({ peerKey }) => peerKey)
  return {
    ...network,
    rpc,
    edges: network.edges.filter(({ peerKey = '', pid }) => pid !== 0 || keys.includes(peerKey)),
  }
}

/** Keeps a long-running program from calling servers that were removed since its start. Faults: chain/*. */
export async function renewNetwork(network: Network, addresses: Addresses): Promise<Network> {
  const rpc = await followAgain(addresses, network.rpc)
  if (`${rpc.split(',').sort()}` === `${network.rpc.split(',').sort()}`) return network
  const { withRegisteredEdges } = await import('../edges/registry-from-edges.ts')
  return withRegisteredEdges(withEndpoints(network, rpc))
}

export async function newestBlock(urls: string): Promise<Network['block']> {
  const header = await new EdgeRpc(urls).call('eth_getBlockByNumber', ['latest', false]).catch(withoutFault)
  const { number, hash } = (header ?? {}) as Record<string, unknown>
  const block = { number: typeof number === 'string' && Number(number), hash }
  return v.is(knownBlock, block) ? (block as Network['block']) : undefined
}

/** Returns the profile that the first answering edge gives. Faults: input/invalid, chain/unreachable. */
export async function profileFromEdges(urls: string): Promise<Network> {
  const { edgesInRegistry } = await import('../edges/registry-from-edges.ts')
  const rpc = new EdgeRpc(urls)
  try {
    const addresses = parseAddresses(await rpc.call('inxt_addresses', []), 'the answer of the edge')
    const edges = await edgesInRegistry({ rpc, addresses, edges: [] })
    const { suffix } = addresses
    return {
      version: 1,
      suffix,
      rpc: rpc.url,
      addresses,
      addressesFile: '',
      walletFile: '',
      edges,
      chainPid: 0,
    }
  } finally {
    await rpc.close()
  }
}
