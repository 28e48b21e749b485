// Turns the options of a command into the request that an operation of `client/` takes.

import { findEdges, findNetwork, walletFileOf } from '../client/io/find-network.ts'
import type { Network } from '../client/network/network-profile.ts'
import type { SignedRequest } from '../client/operations/signed-request.ts'
import { askerFor, type ConsentOptions, confirmCost } from './cost-confirmation.ts'
import { type AccountOptions, noteEarlier, promptFor } from './open-chain.ts'
import { printingWallet } from './print-transactions.ts'
import { noticeTerminal, printWarning, resultTerminal } from './terminal.ts'

type RequestOptions = AccountOptions & ConsentOptions

/** Faults of `findEdges`. */
export async function requestFor(options: RequestOptions): Promise<Required<SignedRequest>> {
  return requestOn(await findEdges(options), options)
}

/** For an operation that needs only the chain. Faults of `findNetwork`. */
export async function chainRequestFor(options: RequestOptions): Promise<Required<SignedRequest>> {
  return requestOn(await findNetwork(options), options)
}

export function printerFor({ json = false }: RequestOptions) {
  return { onProgress: resultTerminal({ json }).onProgress, onWarning: printWarning }
}

export function requestOn(network: Network, options: RequestOptions): Required<SignedRequest> {
  const { json = false, yes = false } = options
  const walletFile = walletFileOf(options, network)
  // A command may open its wallet twice, as for migrations before a publication.
  let typed: Promise<string> | undefined
  const passphrase = (file: string): Promise<string> => (typed ??= promptFor(options)(file))
  return {
    network: { ...network, walletFile },
    passphrase,
    openWallet: printingWallet(options, walletFile, passphrase),
    onEarlier: noteEarlier,
    onIncomplete(text) {
      printWarning(text)
      process.exitCode = 2
    },
    ...printerFor(options),
    confirm: cost => confirmCost(cost, noticeTerminal({ json }), yes, options.buyLimit),
    ask: askerFor(options),
  }
}
