// The key of a wallet: a private key, or an account of a devnet.

import type { HDNodeWallet } from 'ethers/wallet'
import { fromHex } from '../../../base/bytes.ts'

interface DevnetKey {
  readonly mnemonic: string
  readonly account: number
}

export type WalletKey = DevnetKey | { readonly privateKey: string }

/** Parent key and account keys derived so far, by mnemonic. */
const known = new Map<
  string,
  { readonly parent: HDNodeWallet; readonly accounts: Map<number, HDNodeWallet> }
>()

/** Returns the key as bytes, for signatures without ethers. */
export async function privateKeyOf(key: WalletKey): Promise<Uint8Array> {
  const { privateKey } = 'privateKey' in key ? key : await devnetAccount(key)
  return fromHex(privateKey)!
}

/**
 * Only a wallet of a devnet has a mnemonic, which is no secret. A derivation takes up to 140 ms of CPU time, and
 * a devnet needs many accounts.
 */
export async function devnetAccount({ mnemonic, account }: DevnetKey): Promise<HDNodeWallet> {
  const { HDNodeWallet } = await import('ethers/wallet')
  const keys = known.getOrInsertComputed(mnemonic, () => ({
    parent: HDNodeWallet.fromPhrase(mnemonic, undefined, `m/44'/60'/0'/0`),
    accounts: new Map(),
  }))
  return keys.accounts.getOrInsertComputed(account, () => keys.parent.deriveChild(account))
}
