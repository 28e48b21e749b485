// The part of a request that names the network and the signer, and opens them for one operation.

import { Fault } from '../../base/fault.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { readWalletAddress } from '../../registry-contract/io/wallet/wallet-file.ts'
import { normalizeLabel } from '../../registry-contract/names/normalize-label.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import { openChainOf, type SessionOptions } from '../publish/publication-session.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

/** Without `openWallet`, the key in the network's `walletFile` signs: on a private network, that of the member. */
export interface SignedRequest
  extends Pick<
    SessionOptions,
    'network' | 'passphrase' | 'openWallet' | 'onEarlier' | 'onProgress' | 'confirm' | 'ask'
  > {
  /** Called with each non-fatal warning. */
  readonly onWarning?: (text: string) => void
  /** Accepts a list that may lack what an edge did not send. Without it, that is the Fault net/unreachable. */
  readonly onIncomplete?: (text: string) => void
}

/** Faults: config/unreadable, chain/*, wallet/*. */
export async function withWallet<T>(
  request: SignedRequest,
  use: (chain: OpenChain, wallet: Wallet) => Promise<T>,
): Promise<T> {
  await using chain = await openChainOf(request, request.network.edges)
  return await use(chain, await chain.openWallet())
}

/** Opens the encrypted channel to all edges, for grants of the signer. Faults as `withWallet`. */
export async function openWayToEdges(request: SignedRequest, stack: AsyncDisposableStack) {
  const { network } = request
  const chain = stack.use(await openChainOf(request, network.edges))
  const wallet = await chain.openWallet()
  const channel = await PrivateEdges.open(chain)
  return { wallet, ...channel.wayTo(network.edges) }
}

/** Needs no passphrase if the wallet file states its address. Faults: wallet/*. */
export async function signerAddress({ openWallet }: SignedRequest, chain: OpenChain): Promise<string> {
  const stated = openWallet ? undefined : await readWalletAddress(chain.walletFile)
  return stated ?? (await chain.openWallet()).address
}

/** Fault input/declined. */
export async function requireYes({ ask }: Pick<SignedRequest, 'ask'>, text: string): Promise<void> {
  if (!(await ask?.({ kind: 'consent', text }))) throw new Fault('input/declined', 'Nothing was changed.')
}

/** Faults: name/*. */
export async function labelOf(site: string): Promise<string> {
  return (await normalizeLabel(site)).label
}
