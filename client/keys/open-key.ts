// Lets a program act with the token of a key, without a profile or a wallet file.

import { Fault } from '../../base/fault.ts'
import { offerWalletKey } from '../../registry-contract/built-in/io/offer-keys.ts'
import { createWallet } from '../../registry-contract/io/wallet/wallet.ts'
import { sentFolderFor } from '../../registry-contract/io/wallet/wallet-file.ts'
import { keyTokenPrefix, readKeyToken } from '../../registry-contract/signed/key-token.ts'
import { withRegisteredEdges } from '../edges/registry-from-edges.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { networkOfKey } from './network-of-key.ts'

/**
 * Finds the network of a key's token, and returns the fields with which a request is signed by that key. Faults:
 * config/invalid, net/unreachable.
 */
export async function openKey(token: string): Promise<SignedRequest> {
  // A variable that is not set arrives as undefined.
  const key = readKeyToken(`${token}`.trim())
  if (key === undefined)
    throw new Fault('config/invalid', 'this is not a complete key token', {
      hint: `Copy the line that \`inxt key new\` has printed. It begins with ${keyTokenPrefix}.`,
    })
  const { privateKey, suffix } = key
  const network = await networkOfKey(key, open => open(suffix))
  if (network.addresses?.builtIn !== undefined) offerWalletKey(key)
  return {
    network: await withRegisteredEdges(network),
    openWallet: (rpc, chainId) =>
      createWallet({ rpc, chainId, key: { privateKey }, sentFolder: sentFolderFor(chainId) }),
  }
}
