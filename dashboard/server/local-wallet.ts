// The wallet file of this machine, for visitors without a wallet in their browser. To sign in with it, a visitor enters
// its passphrase, which is kept in memory until the sign-in ends. The key of a devnet is not encrypted and worth
// nothing. The key of a private network is not encrypted either, so the visitor must have the code that
// `inxt dashboard` prints. The dashboard of an edge has no such code, and never uses the edge's key.

import { createHash, timingSafeEqual } from 'node:crypto'
import { Fault } from '../../base/fault.ts'
import type { OpenWallet } from '../../client/wallet/chain-access.ts'
import { openNetworkChain } from '../../client/wallet/network-chain.ts'
import { createWallet } from '../../registry-contract/io/wallet/wallet.ts'
import {
  readWalletAddress,
  readWalletKey,
  sentFolderFor,
} from '../../registry-contract/io/wallet/wallet-file.ts'
import type { LocalWallet } from '../overviews/network-overview.ts'
import type { DashboardOptions } from './dashboard-options.ts'

const digestOf = (text: string): Buffer => createHash('sha256').update(text).digest()

export interface UnlockedWallet {
  /** In lower case. */
  readonly address: string
  readonly openWallet: OpenWallet
}

/** Faults as `openNetworkChain`, and `wallet/locked` for a wrong passphrase. */
export async function unlockWallet(options: DashboardOptions, passphrase: string): Promise<UnlockedWallet> {
  await using chain = await openNetworkChain(options)
  const { chainId, builtIn } = chain.addresses
  const { signInCode } = options
  if (builtIn && (signInCode === undefined || !timingSafeEqual(digestOf(signInCode), digestOf(passphrase)))) {
    throw new Fault('wallet/locked', 'The address of this page lacks the sign-in code.', {
      hint: 'Open the whole address that `inxt dashboard` prints.',
    })
  }
  const key = await readWalletKey(chain.walletFile, { chainId, passphrase: async () => passphrase })
  const { address } = await createWallet({ rpc: chain.rpc, chainId, key })
  return {
    address: address.toLowerCase(),
    openWallet: (rpc, id) => createWallet({ rpc, chainId: id, key, sentFolder: sentFolderFor(id) }),
  }
}

/** Returns null if this machine has no usable wallet. */
export async function findLocalWallet(options: DashboardOptions): Promise<LocalWallet | null> {
  await using chain = await openNetworkChain(options)
  const address = await readWalletAddress(chain.walletFile).catch(() => undefined)
  if (address !== undefined) return { address: address.toLowerCase(), isEncrypted: true }
  const unlocked = await unlockWallet(options, options.signInCode ?? '').catch(() => undefined)
  return unlocked === undefined ? null : { address: unlocked.address, isEncrypted: false }
}
