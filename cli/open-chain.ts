// Opens the chain and the wallet of a command, which may prompt for a passphrase, or print its transactions.

import { isFault } from '../base/fault.ts'
import { findNetwork, type NetworkOptions, walletFileOf } from '../client/io/find-network.ts'
import type { OpenChain, OpenWallet } from '../client/wallet/chain-access.ts'
import { openChainAt } from '../client/wallet/network-chain.ts'
import type { SentTransaction } from '../registry-contract/io/wallet/sent-transactions.ts'
import { readPassphrase } from './passphrase-prompt.ts'
import { type PrintOptions, printingWallet } from './print-transactions.ts'
import { createTerminal, printWarning } from './terminal.ts'

export interface AccountOptions extends NetworkOptions, PrintOptions {
  readonly wallet?: string
  readonly passphraseFile?: string
}

/** `openWallet` as in ChainOptions. Faults: config/unreadable, state/broken, chain/mismatch, chain/unreachable. */
export async function openChainFor(options: AccountOptions, openWallet?: OpenWallet): Promise<OpenChain> {
  const network = await findNetwork(options)
  const askPassphrase = promptFor(options)
  return openChainAt(network, {
    ...options,
    askPassphrase,
    openWallet: openWallet ?? printingWallet(options, walletFileOf(options, network), askPassphrase),
    onEarlier: noteEarlier,
    onWarning: printWarning,
  })
}

/** The note goes to standard error, because standard output may be JSON. */
export function noteEarlier({ hash, sentAt }: SentTransaction): void {
  const time = new Date(sentAt).toISOString().slice(0, 16).replace('T', ' ')
  createTerminal(process.stderr).line(
    `\n  An earlier run sent this at ${time} UTC. It is not sent again: transaction ${hash}`,
  )
}

export function promptFor({ passphraseFile }: AccountOptions): (walletFile: string) => Promise<string> {
  return walletFile => readPassphrase({ file: passphraseFile }, walletFile)
}

/** Returns undefined if the options name no chain and there is no network. */
export async function openChainIfAny(options: AccountOptions): Promise<OpenChain | undefined> {
  try {
    return await openChainFor(options)
  } catch (error) {
    const isNamed = options.rpc ?? options.addresses ?? options.network ?? options.data
    if (isNamed !== undefined || !isFault(error)) throw error
    return undefined
  }
}
