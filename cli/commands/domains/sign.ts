// `inxt domain dns sign|unsign`: lets the admitted edges sign the zone of a domain.

import type { ParentZone } from '../../../client/domains/parent-zone.ts'
import type { SigningChoices, SigningRecords } from '../../../client/domains/prepare-signing.ts'
import { signDomain, unsignDomain } from '../../../client/domains/sign-domain.ts'
import { timeText } from '../../../client/domains/zone-keys.ts'
import { readPassphrase } from '../../passphrase-prompt.ts'
import { resultTerminal, type Terminal } from '../../terminal.ts'
import { type DnsOptions, domainRequest, printResult } from './session.ts'

export interface SignOptions extends DnsOptions, Omit<SigningChoices, 'roll'> {
  readonly edges?: string
  readonly roll?: string
  readonly all?: boolean
}

export const keyPassphrase = (file: string): Promise<string> => readPassphrase({ file: undefined }, file)

export function signingRequest({ roll: role, ...options }: SignOptions) {
  const { algorithm } = options
  return { ...options, keyPassphrase, roll: role ? { role, ...(algorithm && { algorithm }) } : undefined }
}

export async function dnsSign(domain: string, options: SignOptions): Promise<void> {
  const {
    records,
    inheritedUntilS,
    parentZone,
    rollover,
    nextSteps: _,
    ...result
  } = await signDomain({
    ...signingRequest(options),
    ...(await domainRequest(domain, options)),
  })
  const terminal = resultTerminal(options)
  printResult(result, options, { ...signingJson(records), parentZone, rollover })
  printSigningSteps(terminal, result.domain, records, parentZone)
  if (rollover.length > 0)
    terminal.line(
      `\n  ${rollover.join('\n  ')}\n  Then run \`inxt domain dns sign ${result.domain} --advance\`.`,
    )
  if (inheritedUntilS === undefined) return
  const place = parentZone ? `if ${parentZone.domain} still has it` : 'at the registrar'
  terminal.line(
    `\n  The old keys are valid until you take two steps, from ${timeText(inheritedUntilS)} on:\n` +
      `  remove the old DS record ${place}, and run \`inxt domain dns sign ${result.domain}\`.`,
  )
}

export function signingJson({ ds, parentDnskey, dnskey }: SigningRecords): object {
  return { ds, parentDnskey, dnskey }
}

export function printSigningSteps(
  terminal: Terminal,
  domain: string,
  records: SigningRecords,
  parentZone: ParentZone | undefined,
): void {
  const { ds, parentDnskey, dnskey, hasOtherProvider, hasCds, security } = records
  const keeper = records.isKeptByTeam
    ? 'The team keeps its keys. Back up a server before you enter a new DS record.'
    : 'Back up the folder that `inxt domain zone keys` shows.'
  terminal.line(`\n  The edges sign the zone. ${keeper}`)
  const print = (title: string, type: string, texts: readonly string[]): void => {
    terminal.line(`\n  ${title}\n`)
    for (const text of texts) terminal.line(`  ${domain}. IN ${type} ${text}`)
  }
  const shared = dnskey.length === 1 ? 'this record' : 'these records'
  if (hasOtherProvider) print(`The other provider must publish ${shared} too:`, 'DNSKEY', dnskey)
  if (parentZone !== undefined) {
    const { domain: parent, hasMoved, removals } = parentZone
    if (!hasMoved && security !== 'island')
      print(`Add this DS record at the current provider of ${parent}, alongside the existing ones:`, 'DS', ds)
    terminal.line(`\n  The edges keep its DS record in ${parent}. It needs nothing at a registrar.`)
    if (removals.length === 0) return
    const effect = hasOtherProvider ? 'keep its keys valid' : 'hold that DS record back'
    terminal.line(
      `  ${parent} still has records for the old provider, which ${effect}.\n` +
        '  Two days after the move, `inxt domain dns sign --alone` removes them. To do it by hand:\n',
    )
    for (const command of removals) terminal.line(`    ${command}`)
    if (removals.length > 1) terminal.line('\n  Wait for the TTL of the NS records between the two commands.')
    return
  }
  if (security === 'secure' && ds.length === 1) return
  const wanted = ds.length === 1 ? 'this DS record' : 'the DS record of the new key'
  if (security !== 'island') print(`Add ${wanted} at the registrar, alongside the existing ones:`, 'DS', ds)
  else
    print(
      'The domain works, but resolvers do not validate it yet. As the next step, enter this DS record\n' +
        '  at the registrar once only edges are name servers:',
      'DS',
      ds,
    )
  print('Some registrars take the key instead of the DS record:', 'DNSKEY', parentDnskey)
  if (hasCds) terminal.line('\n  A registry that reads CDS records adds the DS record by itself.')
}

export async function dnsUnsign(domain: string, options: DnsOptions): Promise<void> {
  printResult(await unsignDomain({ ...(await domainRequest(domain, options)), keyPassphrase }), options)
}
