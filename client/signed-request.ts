// The part of a request that names the network and the signer, and opens them for one operation.

import type { Wallet } from '../registry-contract/io/wallet/wallet.ts'
import { normalizeLabel } from '../registry-contract/names/normalize-label.ts'
import { openChainOf, type SessionOptions } from './publish/publication-session.ts'
import type { OpenChain } from './wallet/chain-access.ts'

/** Without `openWallet`, the key in the network's `walletFile` signs: on a private network, that of the member. */
export interface SignedRequest extends Pick<SessionOptions, 'network' | 'passphrase' | 'openWallet'> {}

/** Faults: config/unreadable, chain/*, wallet/*. */
export async function withWallet<T>(
  request: SignedRequest,
  use: (chain: OpenChain, wallet: Wallet) => Promise<T>,
): Promise<T> {
  await using chain = await openChainOf(request, request.network.edges)
  return await use(chain, await chain.openWallet())
}

/** Faults: name/*. */
export async function labelOf(site: string): Promise<string> {
  return (await normalizeLabel(site)).label
}
