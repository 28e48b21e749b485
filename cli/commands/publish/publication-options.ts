// What the commands for publishers share: the options of a publication, and the texts of their results.

import { walletFileOf } from '../../../client/io/find-network.ts'
import type { Network } from '../../../client/network/network-profile.ts'
import type { LiveVersion, SessionOptions } from '../../../client/publish/publication-session.ts'
import { localUrls, safestUrls } from '../../../client/publish/site-urls.ts'
import type { UndoOptions } from '../../../client/publish/undo.ts'
import { askerAtTerminal, askerFor, confirmCost } from '../../cost-confirmation.ts'
import { type AccountOptions, promptFor } from '../../open-chain.ts'
import { printingWallet } from '../../print-transactions.ts'
import { noticeTerminal, printWarning, type Terminal } from '../../terminal.ts'

export interface PublishingOptions extends AccountOptions {
  yes: boolean
  timeout: number
  copies?: number
  json: boolean
  verbose?: boolean
  makePublic?: boolean
  weakenProtection?: boolean
  dropEarlier?: boolean
  skipTrial?: boolean
  ifLive?: string
  buyLimit?: string
  edges?: string
}

export function sessionOptions(
  options: PublishingOptions,
  network: Network,
  terminal: Terminal,
): SessionOptions & UndoOptions {
  // A command may open its wallet twice, as for migrations before a publication.
  let typed: Promise<string> | undefined
  return {
    network: { ...network, walletFile: walletFileOf(options, network) },
    deadlineMs: options.timeout * 1000,
    copies: options.copies,
    onProgress: terminal.onProgress,
    onWarning: printWarning,
    passphrase: file => (typed ??= promptFor(options)(file)),
    openWallet: printingWallet(options, walletFileOf(options, network), promptFor(options)),
    edges: options.edges,
    makePublic: options.makePublic,
    dropEarlier: options.dropEarlier,
    skipTrial: options.skipTrial,
    ifLive: options.ifLive,
    confirm: cost => confirmCost(cost, noticeTerminal(options), options.yes, options.buyLimit),
    ask: askerFor(options),
    askFirst: askerAtTerminal(options),
  }
}

export function printAddresses(terminal: Terminal, urls: readonly string[], network: Network): void {
  const local = localUrls(urls, network)
  for (const url of local.length > 0 ? local : safestUrls(urls))
    terminal.line(`  ${terminal.paint('cyan', url)}`)
}

/** Formats a time in the local time zone. */
export function timeText(at: number): string {
  const date = new Date(at)
  const two = (value: number): string => `${value}`.padStart(2, '0')
  const day = `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`
  return `${day} ${two(date.getHours())}:${two(date.getMinutes())}`
}

/** Counts the edges at which visitors get the version. */
export function servingCount({ edges, refusedBy, unnamedEdges }: LiveVersion): number {
  return edges.filter(({ address }) => !refusedBy.includes(address) && !unnamedEdges.includes(address)).length
}
