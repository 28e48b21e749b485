// `inxt domain list`.

import { listed } from '../../../base/text/counted.ts'
import { type ListedDomain, listDomains } from '../../../client/domains/domain-overview.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { requestFor } from '../../request-for.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'

const delegationTexts = {
  edges: 'the edges',
  elsewhere: 'another provider',
  undelegated: 'none',
  unclear: 'unknown',
} as const
const dnssecTexts = {
  unsigned: 'off',
  secure: 'on',
  island: 'signed, no DS record',
  bogus: 'no DS record matches',
  unclear: 'unknown',
} as const

export async function domainList(options: AccountOptions & { json: boolean }): Promise<void> {
  const { domains, released, isPartial, warnings } = await listDomains(await requestFor(options))
  for (const text of warnings) printWarning(text)
  if (options.json) return printJson({ domains, released })
  const { line, table, paint } = createTerminal()
  if (released.length > 0) {
    line(`\n  Released in the last 30 days: ${released.map(({ domain }) => domain).join(', ')}`)
    line('  `inxt domain add --released [DOMAIN]` restores all of them, or one.')
  }
  if (domains.length === 0 && isPartial)
    return line(
      '\n  No domain is visible to this key. The team may have some, to which the key has no right.\n',
    )
  if (domains.length === 0) return line('\n  You have no domains. `inxt domain add` adds some.\n')
  line()
  const awaiting = domains.some(one => one.awaitingCertificate) ? ['waiting for a certificate'] : []
  table(['domain', 'name servers', 'DNSSEC', 'sites', ...awaiting], domains.map(rowOf))
  const troubled = domains.filter(({ problem }) => problem !== undefined)
  if (troubled.length > 0) line()
  for (const { domain, problem } of troubled) line(`  ${paint('yellow', 'warning')} ${domain} ${problem}`)
  line()
}

function dnssecText({ dnssec, isSigned }: ListedDomain): string {
  if (dnssec !== 'unclear' || isSigned === undefined) return dnssecTexts[dnssec]
  return `${isSigned ? 'signed' : 'not signed'}, DS record unknown`
}

function rowOf(one: ListedDomain): string[] {
  const { domain, delegation, parent, sites, awaitingCertificate = [] } = one
  const servers = parent === undefined ? delegationTexts[delegation] : `as for ${parent}`
  return [domain, servers, dnssecText(one), listed(sites), listed(awaitingCertificate)]
}
