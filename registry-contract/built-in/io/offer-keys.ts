// Offers the key of a member, a program or an invitation to the edges (base/io/key-proofs.ts).

import { Fault, withoutFault } from '../../../base/fault.ts'
import { offerKey } from '../../../base/io/key-proofs.ts'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import type { WalletKey } from '../../io/wallet/private-key.ts'
import { readWalletKey } from '../../io/wallet/wallet-file.ts'

/** The private key is also the id for `withdrawKeys`. */
export function offerWalletKey(key: WalletKey | undefined): void {
  if (key === undefined || !('privateKey' in key)) return
  const { privateKey } = key
  offerKey(privateKey, async text => (await import('../../signed/signed-text.ts')).signText(privateKey, text))
}

/** Returns false for an open network, and for a file that is missing or needs a passphrase. */
export async function offerWalletFile(addresses: Addresses | undefined, file: string): Promise<boolean> {
  if (addresses?.builtIn === undefined) return false
  const passphrase = () => Promise.reject(new Fault('wallet/locked', `${file} is encrypted`))
  const key = await readWalletKey(file, { chainId: addresses.chainId, passphrase }).catch(withoutFault)
  offerWalletKey(key)
  return key !== undefined
}
