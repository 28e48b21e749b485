// Opens the chain of a network for code that signs nothing, and so needs no passphrase.

import { defaultWalletFile } from '../../registry-contract/io/wallet/wallet-file.ts'
import { type OpenChain, type OpenWallet, openChain } from '../wallet/chain-access.ts'
import { addressesOf, type Network } from './network-profile.ts'

/** Faults: config/unreadable, state/broken, chain/*. */
export async function openToRead(network: Network, openWallet?: OpenWallet): Promise<OpenChain> {
  const { rpc, edges } = network
  const walletFile = network.walletFile || defaultWalletFile()
  return openChain({
    rpc,
    edges,
    addresses: await addressesOf(network),
    walletFile,
    openWallet,
    passphrase: async () => '',
  })
}
