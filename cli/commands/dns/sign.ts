// `inxt domain dns sign|unsign`: lets the admitted edges sign the zone of a domain.

import type { SigningChoices, SigningRecords } from '../../../client/domains/prepare-signing.ts'
import { signDomain, unsignDomain } from '../../../client/domains/sign-domain.ts'
import { timeText } from '../../../client/domains/zone-keys.ts'
import { readPassphrase } from '../../passphrase-prompt.ts'
import { resultTerminal, type Terminal } from '../../terminal.ts'
import { type DnsOptions, domainRequest, printResult } from './session.ts'

export interface SignOptions extends DnsOptions, SigningChoices {
  readonly edges?: string
}

export const keyPassphrase = (file: string): Promise<string> => readPassphrase({ file: undefined }, file)

export async function dnsSign(domain: string, options: SignOptions): Promise<void> {
  const { records, inheritedUntilS, ...result } = await signDomain({
    ...options,
    ...(await domainRequest(domain, options)),
    keyPassphrase,
  })
  const terminal = resultTerminal(options)
  printResult(result, options, signingJson(records))
  printSigningSteps(terminal, result.domain, records)
  if (inheritedUntilS === undefined) return
  terminal.line(
    `\n  The old keys are valid until you take two steps, from ${timeText(inheritedUntilS)} on:\n` +
      `  remove the old DS record at the registrar, and run \`inxt domain dns sign ${result.domain}\`.`,
  )
}

export function signingJson({ ds, parentDnskey, dnskey }: SigningRecords): object {
  return { ds, parentDnskey, dnskey }
}

export function printSigningSteps(terminal: Terminal, domain: string, records: SigningRecords): void {
  const { ds, parentDnskey, dnskey, hasOtherProvider, hasCds, security } = records
  terminal.line('\n  The edges sign the zone. Back up the folder that `inxt domain zone keys` shows.')
  const print = (title: string, type: string, texts: readonly string[]): void => {
    terminal.line(`\n  ${title}\n`)
    for (const text of texts) terminal.line(`  ${domain}. IN ${type} ${text}`)
  }
  if (hasOtherProvider) print('The other provider must publish this record too:', 'DNSKEY', dnskey)
  if (security === 'secure' && ds.length === 1) return
  if (security !== 'island')
    print('Add this DS record at the registrar, alongside the existing ones:', 'DS', ds)
  else
    print(
      'The domain works, but resolvers do not validate it yet. As the next step, enter this DS record\n' +
        '  at the registrar once only edges are name servers:',
      'DS',
      ds,
    )
  print('Some registrars take the key instead of the DS record:', 'DNSKEY', parentDnskey)
  if (hasCds)
    terminal.line(
      '\n  A parent at the same edges needs no entry, and neither does a registry that reads CDS records.',
    )
}

export async function dnsUnsign(domain: string, options: DnsOptions): Promise<void> {
  printResult(await unsignDomain({ ...(await domainRequest(domain, options)), keyPassphrase }), options)
}
