// `inxt domain zone publish|keep`. Without --every, `keep` checks once, for cron and systemd timers.

import { sizeText } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { timeText } from '../../../client/domains/zone-keys.ts'
import { durationText } from '../../../client/operations/duration-text.ts'
import { type SiteRequest, siteOf } from '../../../client/operations/site-request.ts'
import {
  keepZoneFile,
  type PublishedZone,
  publishZoneFile,
  type ZoneFileRequest,
} from '../../../client/zone-files/publish-zone-file.ts'
import type { SignedZone } from '../../../client/zone-files/sign-zone-file.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { requestFor } from '../../request-for.ts'
import { createTerminal, printFault, printJson, resultTerminal, type Terminal } from '../../terminal.ts'
import { printDifference } from '../domains/session.ts'
import { keyPassphrasesOf, printParentRecords } from './key-output.ts'
import type { SignOptions } from './zone.ts'

interface PublishOptions
  extends SignOptions,
    AccountOptions,
    Omit<ZoneFileRequest, keyof SiteRequest | 'file'> {
  readonly json: boolean
  readonly timeout: number
}

async function requestOf(file: string, name: string, options: PublishOptions): Promise<ZoneFileRequest> {
  const site = await siteOf({ site: name })
  // --passphrase-file is for the keys of the zone.
  const { passphraseFile: _, ...account } = options
  const request = await requestFor(account)
  const terminal = resultTerminal(options)
  terminal.line()
  return {
    ...options,
    ...request,
    file,
    site,
    hosts: options.site,
    deadlineMs: options.timeout * 1000,
    keyPassphrases: keyPassphrasesOf(options),
    onDifference: lines => printDifference(terminal, lines),
  }
}

export async function zonePublish(file: string, name: string, options: PublishOptions): Promise<void> {
  printPublication(await publishZoneFile(await requestOf(file, name, options)), options.json)
}

interface KeepOptions extends PublishOptions {
  /** Interval in minutes. If omitted, the command checks once. */
  readonly every?: number
}

export async function zoneKeep(file: string, nameArgument: string, options: KeepOptions): Promise<void> {
  const { every } = options
  if (every === undefined) return keepOnce(file, nameArgument, options)
  if (every < 1) throw new Fault('input/invalid', '--every must be at least 1 minute')
  const stop = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => stop.abort())
  while (!stop.signal.aborted) {
    // The error may be temporary, and signatures last for days.
    await keepOnce(file, nameArgument, options).catch(error => printFault(error))
    await delay(every * 60_000 * (0.9 + 0.2 * realRandom.next()), stop.signal)
  }
}

async function keepOnce(file: string, nameArgument: string, options: KeepOptions): Promise<void> {
  const { line } = resultTerminal(options)
  const request = await requestOf(file, nameArgument, options)
  const done = await keepZoneFile({ ...request, onReason: reason => line(`  ${reason}`) })
  if (done !== undefined) printPublication(done, options.json)
  else if (options.json) process.stdout.write(`${JSON.stringify({ done: false })}\n`)
  else line('  nothing to do: this version is published, and its signatures are fresh')
}

function printPublication({ signed: report, ...done }: PublishedZone, asJson: boolean): void {
  const { zone, serial, root, bytes, edges, holders } = done
  const signed = report && {
    ds: report.ds,
    parentDnskey: report.parentDnskey,
    endsAtS: report.validation.endsAtS,
    signAgainAtS: report.signAgainAtS,
  }
  if (asJson) {
    printJson({ done: true, ...done, ...signed })
    return
  }
  const terminal = createTerminal()
  for (const warning of report?.warnings ?? [])
    terminal.line(`  ${terminal.paint('yellow', 'warning')} ${warning}`)
  terminal.line()
  if (edges.length === 0)
    terminal.line('  The edges answer from it when the claim is confirmed. See `inxt domain check`.')
  else
    terminal.table(
      ['edge', 'serves it after', 'holds'],
      edges.map(({ address, resolvedMs }) => [
        address,
        durationText(resolvedMs),
        holders.includes(address) ? 'all blocks' : '',
      ]),
    )
  terminal.line(`\n  zone     ${zone} serial ${serial}, ${sizeText(bytes)}`)
  terminal.line(`  CID      ${root}`)
  if (report !== undefined) printSigned(report, terminal)
  terminal.line()
}

function printSigned(report: SignedZone, terminal: Terminal): void {
  const { zone, validation, signAgainAtS } = report
  terminal.line(
    `  valid    until ${timeText(validation.endsAtS)}; \`inxt domain zone keep\` from ${timeText(signAgainAtS)} on`,
  )
  terminal.line(`\n  DS records for the operator of ${parentText(zone)} (one of each key is enough):\n`)
  printParentRecords(terminal, report)
}

function parentText(zone: string): string {
  return zone.slice(zone.indexOf('.') + 1) || 'the root'
}
