// Reads the ETH and INXT of an account.

import { defaultWalletFile, readWalletAddress } from '../../registry-contract/io/wallet/wallet-file.ts'
import { type SignedRequest, withWallet } from '../operations/signed-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { requireAddress } from './parse-address.ts'

export interface AddressRequest extends SignedRequest {
  /** Defaults to the signer's address. */
  readonly address?: string | undefined
}

export interface Balance {
  readonly address: string
  readonly ethWei: bigint
  readonly inxtWei: bigint
}

/** Returns the ETH and INXT of an account. Faults: input/invalid, wallet/*, chain/*. */
export async function readBalance(request: AddressRequest): Promise<Balance> {
  const address = await addressOf(request)
  await using chain = await openChainOf(request, request.network.edges)
  const { eth, inxt } = await chain.balancesOf(address)
  return { address, ethWei: eth, inxtWei: inxt }
}

/** Needs neither the chain nor a passphrase if the wallet file states its address. */
export async function addressOf(request: AddressRequest): Promise<string> {
  const { address, openWallet, network } = request
  if (address !== undefined) return requireAddress(address, 'an address')
  const stated = openWallet ? undefined : await readWalletAddress(network.walletFile || defaultWalletFile())
  return stated ?? withWallet(request, async (_, wallet) => wallet.address)
}
