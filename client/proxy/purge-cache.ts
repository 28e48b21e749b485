// Purges the cached responses of a site, and makes the keys with which applications do the same.

import { Fault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { parse } from '../../base/schema.ts'
import { type Purge, purge } from '../../edge/cache/purge-request.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { encodePurgeKey, purgeGenerationKey, purgeKeyText } from '../../registry-contract/signed/purge-key.ts'
import { type PurgeResult, proxyApi, purgeBytesMax } from '../../services/proxy/api.ts'
import { askInTurn } from '../edges/ask-in-turn.ts'
import { readGeneration } from '../keys/key-generation.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

/** `untilAt` is in ms since the epoch. Faults of the chain and of the wallet. */
export async function createPurgeKey(
  chain: Pick<OpenChain, 'rpc' | 'addresses'>,
  wallet: Pick<Wallet, 'sign'>,
  name: string,
  untilAt: number,
): Promise<string> {
  const generation = await readGeneration(chain, name, purgeGenerationKey)
  const terms = {
    network: networkIdOf(chain.addresses),
    name,
    untilS: Math.floor(untilAt / 1000),
    generation,
  }
  return encodePurgeKey(terms, await wallet.sign(purgeKeyText(terms)))
}

/** Fault input/invalid for a purge that no edge would accept. */
export function requirePurge(named: Purge): void {
  parse(purge, named, 'input/invalid', 'the purge')
  if (Buffer.byteLength(JSON.stringify(named)) > purgeBytesMax)
    throw new Fault('input/invalid', `the purge has more than ${purgeBytesMax} bytes`, {
      hint: 'Send it in parts, or purge by prefix or tag.',
    })
}

/** The first edge that answers passes the purge on to all others. Faults: access/denied, net/*. */
export function purgeCache(
  edges: readonly EdgeEndpoint[],
  { name, key }: { readonly name: string; readonly key: string },
  named: Purge,
): Promise<PurgeResult> {
  return askInTurn(edges, edge =>
    callEdge(edge, proxyApi.purge, { params: { name }, authorization: `Bearer ${key}`, body: named }),
  )
}
