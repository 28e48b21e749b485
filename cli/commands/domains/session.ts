// What the commands for the records of a domain share: their request, and how a change is printed.

import type { RecordChange } from '../../../client/domains/change-zone.ts'
import { type DomainRequest, type DomainSession, openDomain } from '../../../client/domains/domain-session.ts'
import { requireDomain } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { printHealth } from '../../print-health.ts'
import { requestFor } from '../../request-for.ts'
import { printJson, printWarning, resultTerminal, type Terminal } from '../../terminal.ts'

export interface DnsOptions extends AccountOptions {
  readonly key?: string
  readonly dryRun?: boolean
  readonly copies?: number
  readonly json: boolean
}

export async function domainRequest(typed: string, options: DnsOptions): Promise<DomainRequest> {
  const domain = requireDomain(typed)
  return { ...(await requestFor(options)), domain, keyFile: options.key, copies: options.copies }
}

export async function openSession(typed: string, options: DnsOptions): Promise<DomainSession> {
  return openDomain(await domainRequest(typed, options))
}

const linesMax = 40

/** Prints the difference that a change makes. */
export function printDifference({ line, paint }: Terminal, lines: readonly string[], isWhole = false): void {
  const shown = isWhole ? lines : lines.slice(0, linesMax)
  for (const text of shown) line(`  ${paint(text.startsWith('-') ? 'red' : 'green', text)}`)
  const rest = lines.slice(shown.length)
  const removed = rest.filter(text => text.startsWith('-')).length
  if (rest.length > 0) line(`  … and ${rest.length} more: ${rest.length - removed} added, ${removed} removed`)
}

export function printOutcome({ line, paint }: Terminal, { change, confirmed }: RecordChange): void {
  const edges = `${confirmed.length} ${confirmed.length === 1 ? 'edge' : 'edges'}`
  if (change === null) line('  No change was necessary.')
  else line(`  ${paint('green', '✔')} change ${change.slice(0, 8)} is stored on ${edges}`)
}

/** `more` is added to the JSON. */
export function printResult(result: RecordChange, options: DnsOptions, more: object = {}): void {
  const { warnings, ...json } = result
  const { domain, change, difference } = result
  for (const text of warnings) printWarning(text)
  if (options.json) printJson(options.dryRun ? { domain, change, difference } : { ...json, ...more })
  const terminal = resultTerminal(options)
  printDifference(terminal, difference, options.dryRun)
  if (options.dryRun) terminal.line('  Nothing was changed.')
  else printOutcome(terminal, result)
  if (result.health?.length === 0)
    terminal.line(
      '  The check has no result yet. Edges run it while they serve the domain: see `inxt domain dns list`.',
    )
  printHealth(terminal, result.health ?? [])
}
