// `inxt domain dns sign|unsign`: lets the admitted edges sign the zone of a domain.

import { Fault } from '../../../base/fault.ts'
import { admissionOf, admit } from '../../../client/domains/admit-edges.ts'
import { askParent } from '../../../client/domains/ask-parent.ts'
import { changeZone } from '../../../client/domains/change-zone.ts'
import { admissionHint } from '../../../client/domains/give-secrets.ts'
import { requireStillValid } from '../../../client/domains/guard-domain.ts'
import {
  prepareSigning,
  type SigningChoices,
  type SigningRecords,
  signingRecords,
} from '../../../client/domains/prepare-signing.ts'
import { servedKeys, zoneOpener } from '../../../client/domains/served-records.ts'
import { isPresigned } from '../../../resolver/changes/zone-records.ts'
import { readPassphrase } from '../../passphrase-prompt.ts'
import type { Terminal } from '../../terminal.ts'
import { printWarning, resultTerminal } from '../../terminal.ts'
import { timeText } from '../zone/open-keyring.ts'
import { type DnsOptions, openSession, printResult } from './session.ts'

export interface SignOptions extends DnsOptions, SigningChoices {
  readonly edges?: string
}

export const keyPassphrase = (file: string): Promise<string> => readPassphrase({ file: undefined }, file)

export async function dnsSign(domain: string, options: SignOptions): Promise<void> {
  await using session = await openSession(domain, options)
  const { zone } = session
  await session.author()
  if (zone.log.settings.primary && isPresigned(zone.log))
    throw new Fault('input/invalid', `the primary of ${session.domain} signs its zone`)
  const edges = await admissionOf(session, options.edges, printWarning)
  if (edges === undefined)
    throw new Fault('input/invalid', 'no edge is admitted to sign', { hint: admissionHint })
  const begin = await zoneOpener(session)
  const parent = await askParent(zone.answering, zone.log.id)
  const { signing, commit, inheritedUntilS } = await prepareSigning(session, parent, edges, {
    ...options,
    keyPassphrase,
  })
  const result = await changeZone(session, 'sign', draft => {
    begin(draft)
    admit(draft, edges)
    draft.extras.signing = signing
  })
  await commit()
  const terminal = resultTerminal(options)
  const records = signingRecords(session, parent, signing)
  printResult(result, options, signingJson(records))
  printSigningSteps(terminal, session.domain, records)
  if (inheritedUntilS === undefined) return
  terminal.line(
    `\n  The old keys are valid until you take two steps, from ${timeText(inheritedUntilS)} on:\n` +
      `  remove the old DS record at the registrar, and run \`inxt domain dns sign ${session.domain}\`.`,
  )
}

export function signingJson({ ds, parentDnskey, dnskey }: SigningRecords): object {
  return { ds, parentDnskey, dnskey }
}

export function printSigningSteps(terminal: Terminal, domain: string, records: SigningRecords): void {
  const { ds, parentDnskey, dnskey, hasOtherProvider, security } = records
  terminal.line('\n  The edges sign the zone. Back up the folder that `inxt domain zone keys` shows.')
  const print = (title: string, type: string, texts: readonly string[]): void => {
    terminal.line(`\n  ${title}\n`)
    for (const text of texts) terminal.line(`  ${domain}. IN ${type} ${text}`)
  }
  if (hasOtherProvider) print('The other provider must publish this record too:', 'DNSKEY', dnskey)
  if (security === 'secure' && ds.length === 1) return
  if (security !== 'island') print('Add this DS record at the registrar, beside the present ones:', 'DS', ds)
  else
    print(
      'To turn DNSSEC on, enter this DS record at the registrar once only edges are name servers:',
      'DS',
      ds,
    )
  print('Some registrars take the key instead of the DS record:', 'DNSKEY', parentDnskey)
}

export async function dnsUnsign(domain: string, options: DnsOptions): Promise<void> {
  await using session = await openSession(domain, options)
  const { zone } = session
  const parent = await askParent(zone.answering, zone.log.id)
  requireStillValid(session.domain, parent, {
    served: await servedKeys(session),
    entryKeys: [],
    zoneKeys: [],
  })
  const result = await changeZone(session, 'unsign', draft => {
    if (draft.log.settings.signing) draft.extras.signing = null
  })
  printResult(result, options)
}
