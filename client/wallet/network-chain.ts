// Opens the chain of the network that options name, with the wallet that they choose.

import { Fault } from '../../base/fault.ts'
import { passphraseVariable } from '../../base/io/environment-variables.ts'
import { configuredPassphrase } from '../../base/io/passphrase.ts'
import { findNetwork, type NetworkOptions, walletFileOf } from '../io/find-network.ts'
import { addressesOf, type Network } from '../network/network-profile.ts'
import type { ChainOptions, OpenChain } from './chain-access.ts'

export interface WalletChoice
  extends NetworkOptions,
    Pick<ChainOptions, 'openWallet' | 'onEarlier' | 'onWarning'> {
  readonly wallet?: string
  readonly passphraseFile?: string
  /** Returns the passphrase of the wallet file. By default it comes from `passphraseFile` or the environment. */
  readonly askPassphrase?: ChainOptions['passphrase']
}

/** Faults: config/unreadable, state/broken, chain/mismatch, chain/unreachable. */
export async function openNetworkChain(
  options: WalletChoice,
  openWallet = options.openWallet,
): Promise<OpenChain> {
  return openChainAt(await findNetwork(options), { ...options, openWallet })
}

/** Like `openNetworkChain`, for a network that is already found. */
export async function openChainAt(network: Network, options: WalletChoice): Promise<OpenChain> {
  // Contracts and wallets take half a second to load, which commands without them should not wait for.
  const { openChain } = await import('./chain-access.ts')
  const addresses = await addressesOf(network)
  return openChain({
    rpc: network.rpc,
    patience: options.patience,
    addresses,
    edges: addresses.builtIn
      ? network.edges
      : await (await import('../io/known-edges.ts')).knownEdges(network),
    walletFile: walletFileOf(options, network),
    passphrase: options.askPassphrase ?? (walletFile => requirePassphrase(options, walletFile)),
    openWallet: options.openWallet,
    onEarlier: options.onEarlier,
    onWarning: options.onWarning,
  })
}

async function requirePassphrase({ passphraseFile }: WalletChoice, walletFile: string): Promise<string> {
  const passphrase = await configuredPassphrase({ file: passphraseFile })
  if (passphrase !== undefined) return passphrase
  throw new Fault('wallet/locked', `the passphrase of ${walletFile} is missing`, {
    hint: `Set ${passphraseVariable}.`,
  })
}
