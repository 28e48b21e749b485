// `inxt domain dns list|add|set|remove|export|history|undo`: the records of a domain, changed without a transaction.

import { Fault } from '../../../base/fault.ts'
import {
  addRecord,
  type RecordRequest,
  removeRecord,
  setRecord,
  undoRecordChange,
} from '../../../client/domains/change-records.ts'
import {
  exportRecords,
  listRecordChanges,
  listRecords,
  type RecordList,
} from '../../../client/domains/read-records.ts'
import { timeText } from '../../../client/domains/zone-keys.ts'
import { choiceText } from '../../../resolver/changes/record-sets.ts'
import { printHealth } from '../../print-health.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { type DnsOptions, domainRequest, printDifference, printResult } from './session.ts'

export interface RecordOptions extends DnsOptions {
  readonly ttl?: number
  readonly weight?: number
  readonly check?: string
  readonly backup: boolean
  readonly near?: string
  readonly family?: 4 | 6
  readonly insteadOf?: string
  readonly dropMx?: boolean
}

export type RecordArgs = readonly [domain: string, name: string, type: string, data: readonly string[]]

async function recordRequest(
  [domain, name, type, data]: RecordArgs,
  options: RecordOptions,
): Promise<RecordRequest> {
  const { ttl: ttlS, weight, check, backup: isBackup, near, family, dropMx, dryRun } = options
  return {
    ...(await domainRequest(domain, options)),
    name,
    type,
    data,
    ttlS,
    weight,
    check,
    isBackup,
    near,
    family,
    dropMx,
    dryRun,
  }
}

export async function dnsAdd(args: RecordArgs, options: RecordOptions): Promise<void> {
  printResult(
    await addRecord({ ...(await recordRequest(args, options)), insteadOf: options.insteadOf }),
    options,
  )
}

export async function dnsSet(args: RecordArgs, options: RecordOptions): Promise<void> {
  printResult(await setRecord(await recordRequest(args, options)), options)
}

export async function dnsRemove(
  [domain, name, type, data]: RecordArgs,
  options: DnsOptions & { dropMx: boolean },
): Promise<void> {
  const { dropMx, dryRun } = options
  const request = { ...(await domainRequest(domain, options)), name, type, dropMx, dryRun }
  printResult(await removeRecord(data.length === 0 ? request : { ...request, data }), options)
}

export function recordRows({ records, implied }: Pick<RecordList, 'records' | 'implied'>): string[][] {
  return [
    ...implied.map(({ name, type, data }) => [name, '', type, `${data} (implied)`]),
    ...records.map(record => [
      record.name,
      `${record.ttlS}`,
      record.type,
      `${record.data} ${choiceText(record)}`,
    ]),
  ]
}

export async function dnsList(typed: string, below: string | undefined, options: DnsOptions): Promise<void> {
  const { domain, name, records, implied, siteAt, subdomains, zoneFile } = await listRecords({
    ...(await domainRequest(typed, options)),
    name: below,
  })
  if (options.json) return printJson({ domain, records, implied, subdomains })
  const terminal = createTerminal()
  const rows = recordRows({ records, implied })
  if (rows.length > 0) terminal.table(['name', 'TTL', 'type', 'data'], rows)
  else terminal.line(`  ${domain} has no records of its own${name ? ` at ${name}` : ''}.`)
  const checked = records.flatMap(({ health }) => health ?? [])
  if (checked.length > 0) terminal.line()
  printHealth(terminal, checked)
  for (const { name, data } of records.filter(({ health }) => health?.length === 0))
    terminal.line(`  ${name} ${data}: no edge reports the state of its check.`)
  if (implied.length > 0) {
    terminal.line('\n  An implied record shows the site of the claim while its host has no address records.')
    terminal.line(`  To remove one: inxt domain dns remove ${domain} ${implied.at(-1)!.name} SITE`)
  } else if (siteAt.length > 0)
    terminal.line(`\n  Without address records, the site of the claim is at ${siteAt.join(' and ')}.`)
  if (subdomains.length > 0) {
    terminal.line(
      '\n  These subdomains have zones of their own. While the edges serve one, they generate its',
    )
    terminal.line(
      `  NS and DS records here, and answer for its names from that zone: ${subdomains.join(', ')}`,
    )
  }
  if (zoneFile) terminal.line(`\n  These records are those of the published zone file ${zoneFile}.`)
}

export async function dnsExport(typed: string, options: DnsOptions & { out?: string }): Promise<void> {
  if (options.out !== undefined)
    throw new Fault('input/invalid', '--out is for the export of all domains', {
      hint: 'Omit the domain, or redirect the output to a file.',
    })
  const { domain, zoneFile, warnings } = await exportRecords(await domainRequest(typed, options))
  if (options.json) return printJson({ domain, zoneFile })
  process.stdout.write(zoneFile, 'latin1')
  for (const warning of warnings) printWarning(warning)
}

export async function dnsHistory(typed: string, options: DnsOptions & { count: number }): Promise<void> {
  const history = await listRecordChanges({ ...(await domainRequest(typed, options)), count: options.count })
  if (options.json) return printJson(history)
  const terminal = createTerminal()
  if (history.changes.length === 0) terminal.line(`  ${history.domain} has no changes.`)
  for (const { id, at, by, note, difference } of history.changes) {
    terminal.line(`\n  ${terminal.paint('bold', id.slice(0, 8))}  ${timeText(at / 1000)}  ${by}: ${note}`)
    printDifference(terminal, difference)
  }
}

export async function dnsUndo(
  domain: string,
  change: string | undefined,
  options: DnsOptions & { dropMx: boolean },
) {
  const { dropMx, dryRun } = options
  printResult(
    await undoRecordChange({ ...(await domainRequest(domain, options)), change, dropMx, dryRun }),
    options,
  )
}
