// Tells whether a command can sign without asking for a passphrase.

import { Fault, withoutFault } from '../../base/fault.ts'
import { readWalletKey } from '../../registry-contract/io/wallet/wallet-file.ts'
import type { OpenChain } from './chain-access.ts'

export async function signsSilently({ walletFile, addresses }: OpenChain): Promise<boolean> {
  const passphrase = () => Promise.reject(new Fault('wallet/locked', 'the wallet is encrypted'))
  const key = await readWalletKey(walletFile, { chainId: addresses.chainId, passphrase }).catch(withoutFault)
  return key !== undefined
}
