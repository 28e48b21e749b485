// `inxt domain zone sign|check`: signs a master file, and reports what a validator would find in it.

import { timeText } from '../../../client/domains/zone-keys.ts'
import { checkZoneFile } from '../../../client/zone-files/check-zone-file.ts'
import {
  type SignedZone,
  type SignZoneRequest,
  signZoneFile,
} from '../../../client/zone-files/sign-zone-file.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { type KeyOptions, keyHead, keyPassphrasesOf, keyRows, printParentRecords } from './key-output.ts'

export interface SignOptions extends KeyOptions {
  readonly site: readonly string[]
}

export async function zoneSign(
  file: string,
  options: SignOptions & Omit<SignZoneRequest, 'file'>,
): Promise<void> {
  const signed = await signZoneFile({
    ...options,
    file,
    hosts: options.site,
    keyPassphrases: keyPassphrasesOf(options),
    ...(options.out === '-' && { write: (bytes: Uint8Array) => void process.stdout.write(bytes) }),
  })
  printReport(signed, options.json)
}

function printReport(report: SignedZone, asJson: boolean): void {
  const { zone, out, serial, records, validation, ring, ds, parentDnskey, signAgainAtS, warnings } = report
  if (asJson) {
    const { keys } = ring
    const done = {
      zone,
      out,
      serial,
      records,
      endsAtS: validation.endsAtS,
      signAgainAtS,
      keys,
      ds,
      parentDnskey,
      warnings,
    }
    // If the zone goes to standard output, the report goes to standard error.
    const stream = out === '-' ? process.stderr : process.stdout
    stream.write(`${JSON.stringify(done, null, 2)}\n`)
    return
  }
  const terminal = createTerminal(out === '-' ? process.stderr : process.stdout)
  for (const warning of warnings) terminal.line(`  ${terminal.paint('yellow', 'warning')} ${warning}`)
  terminal.line(`\n  zone     ${zone} serial ${serial}, ${records} records`)
  terminal.line(`  file     ${out}`)
  terminal.line(
    `  valid    until ${timeText(validation.endsAtS)}; sign again before ${timeText(signAgainAtS)}\n`,
  )
  terminal.table(keyHead, keyRows(ring))
  terminal.line('\n  DS records for the registrar (one of each key is enough):\n')
  printParentRecords(terminal, report)
  terminal.line()
}

/** Exits with 1 if a validator rejects the zone, or soon will. */
export async function zoneCheck(file: string, options: { zone: string; json: boolean }): Promise<void> {
  const { zone, serial, records, warnings, isSigned, findings, endsAtS, freshness } = await checkZoneFile({
    ...options,
    file,
  })
  if (findings.length > 0 || freshness === 'alarm' || freshness === 'expired') process.exitCode = 1
  if (options.json) {
    const found = {
      zone,
      records,
      isSigned,
      findings,
      warnings,
    }
    return printJson({ ...found, ...(isSigned && { endsAtS, freshness }) })
  }
  const terminal = createTerminal()
  terminal.line(`\n  zone     ${zone} serial ${serial}, ${records} records`)
  for (const warning of warnings) terminal.line(`  ${terminal.paint('yellow', 'warning')}  ${warning}`)
  for (const finding of findings) terminal.line(`  ${terminal.paint('red', 'wrong')}    ${finding}`)
  if (!isSigned) terminal.line('  signed   no')
  else
    terminal.line(`  signed   ${findings.length === 0 ? 'valid' : 'not valid'}, until ${timeText(endsAtS)}`)
  const advice = {
    fresh: '',
    warning: 'a third of their lifetime is left',
    alarm: 'a tenth of their lifetime is left',
    expired: 'they have expired',
  }[freshness]
  if (advice !== '') {
    const paint = freshness === 'warning' ? 'yellow' : 'red'
    terminal.line(
      `  ${terminal.paint(paint, freshness.padEnd(8))} the signatures: ${advice}. Run \`inxt domain zone sign\` again.`,
    )
  }
  terminal.line()
}
