// Lets a wallet sign a grant (registry-contract/signed/upload-grant.ts).

import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { encodeGrant, type Grant, grantText } from '../../registry-contract/signed/upload-grant.ts'

export type Signer = Pick<Wallet, 'sign'>

/** Returns the value of an Authorization header. */
export async function signedGrant(wallet: Signer, terms: Omit<Grant, 'signature'>): Promise<string> {
  return encodeGrant({ ...terms, signature: await wallet.sign(grantText(terms)) })
}
