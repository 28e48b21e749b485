// The report of `inxt edge restore`.

import { printableText } from '../../../base/text/printable-text.ts'
import { service } from '../../../client/server/usual-paths.ts'
import { confirmationHint, readOriginal, testRestoreEffect } from '../../../services/chain/restore-mark.ts'
import { createTerminal, printWarning } from '../../terminal.ts'
import { printRecordChanges, type RecordChanges } from '../network/record-changes.ts'
import { isServiceFolder, type Restored } from './restore-files.ts'

export interface Recovery {
  readonly suffix: string
  readonly records: RecordChanges
}

interface Report extends Restored {
  readonly isStarted: boolean
  readonly schedule: { readonly period: string; readonly folder: string } | undefined
  readonly recovery: Recovery | undefined
}

const timeOf = (date: string): string => `${printableText(date.slice(0, 16)).replace('T', ' ')} UTC`

export const olderStateWarning = (date: string): string =>
  `all changes after ${timeOf(date)} are lost. Members, keys and pages that you removed since come back, and sites ` +
  'that you protected since are public. Keep the ports of this server closed in the firewall until you have repeated ' +
  'those changes. Zones that you signed since come back unsigned, and newer DNSSEC keys are gone. Remove their DS ' +
  'records at the registrar, or validating resolvers cannot resolve those zones.'

export const oldServerWarning =
  'keep the old server switched off. If it returns, it accepts changes and makes backups until this server ' +
  'reaches it, or it finds this one in the parent zone. Those changes never reach this server.'

export const dailyDataLines = (date: string): string[] => [
  `Databases, stored values, buckets, volumes and previews are as of ${timeOf(date)}.`,
  'Data that was written later is lost, and a database that was created later is empty.',
]

export async function printRestore(report: Report): Promise<void> {
  const { data, config, createdAt, stateAt, changes, schedule, scheduleCommand, recovery, isStarted } = report
  const terminal = createTerminal()
  const { line, paint } = terminal
  if (stateAt === undefined) line(`\n  The backup of ${timeOf(createdAt)} is restored in ${data}.`)
  else {
    line(`\n  The state of ${timeOf(stateAt)} is restored in ${data}.`)
    for (const text of dailyDataLines(createdAt)) line(`  ${text}`)
  }
  for (const [name, value] of Object.entries(changes))
    line(`  ${name} is now ${printableText(value) || 'empty'}`)
  if (report.volumes.length > 0) line(`  The volumes of ${report.volumes.join(', ')} are back.`)
  for (const path of report.dropIns) line(`  ${printableText(path)} is back.`)
  for (const part of report.without) line(`  The backup did not contain ${printableText(part)}.`)
  if (report.missingEngine !== undefined)
    line('  Some key-value stores wait for their engine: see the warning above.')
  if (schedule !== undefined) line(`  The ${schedule.period} backups to ${schedule.folder} continue.`)
  if (scheduleCommand !== undefined) {
    const command = paint('cyan', printableText(scheduleCommand))
    line(`  Scheduled backups are off. When their destination is available, run: ${command}`)
  }
  if (report.oldRecords.length > 0) line('\n  These records still contain the old address:\n')
  for (const record of report.oldRecords) line(`    ${printableText(record)}`)
  if (recovery !== undefined) printRecordChanges(terminal, recovery.suffix, recovery.records)
  const start = paint('cyan', `inxt edge --data ${data} --config ${config}`)
  line(isStarted ? '\n  The edge runs as the service inxt-edge.' : `\n  Start the edge: ${start}`)
  const isUsual = isServiceFolder(data) && config === service.config
  const doctor = isUsual ? 'sudo inxt doctor' : `inxt doctor --data ${data} --config ${config}`
  line(`  Check it, and the records of the parent zone: ${paint('cyan', doctor)}`)
  for (const text of report.partnerNotes) line(`  ${printableText(text)}`)
  line()
  for (const text of otherEdgesLines(report, isUsual)) line(text && `  ${printableText(text)}`)
}

export async function warnOfTestRestore({ data }: Restored): Promise<void> {
  const original = await readOriginal(data)
  if (original === undefined) return
  const address = printableText(original.address)
  const what = `this is a test restore, which has not replaced ${address}, so ${testRestoreEffect}`
  printWarning(`${what}. ${confirmationHint(data)}`)
}

export function warnOfMissingVersions({ missingVersions, otherEdges }: Restored): void {
  const unless = otherEdges.length > 0 ? ', unless another of your servers has them' : ''
  for (const { site, root } of missingVersions)
    printWarning(
      printableText(`the partner lacks the files of ${site} (version ${root}). `) +
        `The site is offline until you publish it again${unless}.`,
    )
}

/** `isUsual` says whether the edge is the service, whose files the commands find without options. */
export function otherEdgesLines({ data, config, otherEdges }: Restored, isUsual: boolean): string[] {
  if (otherEdges.length === 0) return []
  const command = (words: string): string =>
    isUsual ? `  sudo inxt network ${words}` : `  inxt network ${words} --data ${data} --config ${config}`
  return [
    `The network had other servers: ${otherEdges.join(', ')}.`,
    'While they are down, changes, stores and applications wait for them.',
    'Only if all of them are permanently lost, run these commands while this edge runs:',
    command(`take-over --without ${otherEdges.join(',')}`),
    ...otherEdges.map(address => command(`remove ${address}`)),
    ...(otherEdges.length > 1
      ? ['Expect each `remove` to fail as "not confirmed" until the last one, which completes them all.']
      : []),
    'Then deploy each application with volumes again: inxt app deploy FILE NAME --drop-silent-machines',
    'Data stored only on those servers is then lost. See "Disaster recovery" in the manual.',
    '',
  ]
}
