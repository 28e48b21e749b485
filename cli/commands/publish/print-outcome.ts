// The closing lines of a command that changes a site: what changed, where it is, and how to undo it.

import { typedLine } from '../../../base/io/shell.ts'
import { counted, listed } from '../../../base/text/counted.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import type { Network } from '../../../client/network/network-profile.ts'
import { durationText } from '../../../client/operations/duration-text.ts'
import type { SwitchedVersion } from '../../../client/publish/promote-or-rollback.ts'
import type { ChangeSummary } from '../../../client/publish/replaced-version.ts'
import { browserUrl } from '../../../client/publish/site-urls.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { printNote, type Terminal, warnOn } from '../../terminal.ts'
import { printChangedFiles } from './print-file-changes.ts'
import { type PublishingOptions, printAddresses, servingCount } from './publication-options.ts'

const pathsLengthMax = 40
const labelColumns = 8

/** Leaves out rows without a value. */
export function printOutcome(
  { line, paint }: Terminal,
  headline: string,
  rows: Readonly<Record<string, string | undefined>>,
): void {
  line(`  ${paint('green', '✔')} ${headline}`)
  for (const [label, value] of Object.entries(rows))
    if (value !== undefined) line(`    ${label.padEnd(labelColumns)} ${paint('cyan', value)}`)
}

/** Returns words such as "2 files changed, 1 removed", with the paths if they are short. */
export function changesText(changes: ChangeSummary): string {
  const own = changes.publicFiles ?? changes
  const counts = (['added', 'changed', 'removed'] as const)
    .filter(kind => own[kind] > 0)
    .map((kind, i) => `${i === 0 ? counted(own[kind], 'file') : own[kind]} ${kind}`)
  if (changes.publicFiles) return [...counts, 'functions or protected files updated'].join(', ')
  if (counts.length === 0) return 'no file changed'
  const paths = printableText(changes.files.map(({ path }) => path).join(', '))
  return counts.length === 1 && paths.length <= pathsLengthMax ? `${counts[0]} (${paths})` : counts.join(', ')
}

/** Repeats the options without which the command would fail, or act on another network. */
export function commandText(args: readonly string[], options: AccountOptions & { copies?: number }): string {
  const { network, data, addresses, wallet, copies } = options
  // The URL of an endpoint often contains a key, which must not reach a log.
  const rpc = options.rpc && 'URL'
  const given = { network, data, rpc, addresses, wallet, ...(args[0] !== 'unpublish' && { copies }) }
  const repeated = Object.entries(given).flatMap(([name, value]) => (value ? [`--${name}`, `${value}`] : []))
  return typedLine(['inxt', ...args, ...repeated])
}

interface LiveOutcome {
  readonly version: SwitchedVersion
  /** Shown unless the version was live already. */
  readonly headline: string
  readonly receiptFile: string | null
  /** Addresses of the edges whose reverse proxy keeps visitors from the site. */
  readonly faultyEdges?: readonly string[]
}

export function printLiveOutcome(
  terminal: Terminal,
  network: Network,
  options: PublishingOptions,
  outcome: LiveOutcome,
): void {
  const { root, transaction, urls, versionUrls, undoArgs, droppedEarlier } = outcome.version
  if (options.verbose) printDetails(terminal, network, outcome)
  if (droppedEarlier) printNote(terminal, 'the earlier versions are no longer served at their own addresses')
  warnOfEdges(terminal, outcome.version)
  const liveUrl = browserUrl(urls, network)
  const versionUrl = browserUrl(versionUrls, network)
  // The fragment has the key of an encrypted site.
  const fragment = liveUrl === undefined ? '' : new URL(liveUrl).hash
  printOutcome(terminal, transaction === undefined ? unchangedText(outcome.version) : outcome.headline, {
    Live: liveUrl,
    Version: versionUrl === undefined ? root : versionUrl + fragment,
    Undo: undoArgs && commandText(undoArgs, options),
  })
}

/** An upload of the live version repairs a site whose files the edges have lost. */
export function unchangedText({
  name,
  uploadedBlocks,
}: Pick<SwitchedVersion, 'name' | 'uploadedBlocks'>): string {
  return uploadedBlocks > 0
    ? `No file changed, but the live version of ${name} was uploaded again`
    : `No file changed: this version of ${name} is live already`
}

function warnOfEdges(terminal: Terminal, version: SwitchedVersion): void {
  const { name, failedEdges, refusedBy, withoutReceipt, unnamedEdges } = version
  const silent = withoutReceipt.filter(address => ![...failedEdges, ...refusedBy].includes(address))
  if (failedEdges.length > 0) warnOn(terminal, `${listed(failedEdges)} failed during the publication.`)
  if (silent.length > 0) warnOn(terminal, `${listed(silent)} did not confirm this version.`)
  if (refusedBy.length > 0) warnOn(terminal, `The site is refused by the operator of ${listed(refusedBy)}.`)
  if (unnamedEdges.length > 0)
    warnOn(terminal, `DNS does not list ${listed(unnamedEdges)}. For the reason: inxt why ${name}`)
}

function printDetails(terminal: Terminal, network: Network, outcome: LiveOutcome): void {
  const { version, receiptFile, faultyEdges = [] } = outcome
  const { line, table } = terminal
  const storedAt = (address: string): string => {
    if (version.refusedBy.includes(address)) return 'refuses the site'
    return version.holders.includes(address) ? 'all of it' : ''
  }
  line()
  if (version.changes) printChangedFiles(terminal, version.changes)
  table(
    ['edge', 'resolves after', 'stores'],
    version.edges.map(({ address, resolvedMs }) => [address, durationText(resolvedMs), storedAt(address)]),
  )
  const serving = counted(servingCount(version) - faultyEdges.length, 'edge')
  line(`\n  live on ${serving}, with ${counted(version.receipts.length, 'signed receipt')}`)
  line(`  CID  ${version.root}`)
  if (receiptFile !== null) line(`  receipts  ${receiptFile}`)
  printAddresses(terminal, version.urls, network)
  line()
}
