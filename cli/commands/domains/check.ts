// `inxt domain check`: compares the answers of the present name servers with those of the edges.

import { counted } from '../../../base/text/counted.ts'
import { checkDomain, type DomainCheck } from '../../../client/domains/check-domain.ts'
import { type CheckedDomain, checkDomains } from '../../../client/domains/check-domains.ts'
import { parentAmong } from '../../../client/domains/own-domains.ts'
import { requestFor } from '../../request-for.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { failedLine, type OutcomeLine, printOutcomes } from './print-outcomes.ts'
import { printServers, printServersOfMany } from './print-servers.ts'
import { type DnsOptions, domainRequest } from './session.ts'

type CheckOptions = DnsOptions & { readonly from?: string }

function jsonOf({
  claim,
  compared,
  problems,
  notes,
  certificates,
  isDelegated,
  servers,
}: DomainCheck): object {
  return { domain: claim.name, compared, problems, notes, certificates, isDelegated, servers }
}

/** Exits with 1 if a domain has a problem. */
export async function domainCheckAll(options: CheckOptions): Promise<void> {
  const domains = await checkDomains({ ...(await requestFor(options)), from: options.from })
  const lines = domains.map(lineOf)
  const badCount = lines.filter(({ isGood }) => !isGood).length
  if (badCount > 0) process.exitCode = 1
  if (options.json) return printJson({ domains: domains.map(one => (one.check ? jsonOf(one.check) : one)) })
  const terminal = createTerminal()
  if (domains.length === 0)
    return terminal.line('\n  There is no domain that you may change, so nothing was checked.\n')
  printOutcomes(terminal, lines)
  const waiting = domains.flatMap(({ check }) => (check?.isDelegated === false ? check : []))
  const total = counted(domains.length, 'domain')
  if (badCount > 0) terminal.line(`\n  Problems were found in ${badCount} of ${total}.`)
  else
    terminal.line(
      `\n  No problem was found in ${total}.${waiting.length > 0 ? ' You can change the name servers.' : ''}`,
    )
  for (const { domain, check } of domains)
    if (check?.hasWrongSharedGlue)
      terminal.line(`  Correct the glue of ${domain} first: resolvers need it to find the other domains too.`)
  if (waiting.some(({ hasDs }) => hasDs))
    terminal.line('  For a signed domain, first wait for the TTLs of its new DS and DNSKEY records.')
  if (domains.some(({ check }) => check?.notes.length))
    terminal.line('  `inxt domain check DOMAIN` shows the notes on a domain.')
  const names = new Set(domains.map(({ domain }) => domain))
  // A subdomain moves with its parent, and has no registrar.
  const registered = waiting.filter(({ claim }) => parentAmong(claim.name, names) === undefined)
  printServersOfMany(
    terminal,
    registered.map(({ claim, servers }) => ({ domain: claim.name, servers })),
  )
  terminal.line()
}

function placeOf({ isDelegated, isCutOff, otherHosts }: DomainCheck): string {
  if (isCutOff) return 'unreachable'
  if (!isDelegated) return 'not moved yet'
  return otherHosts.length > 0 ? 'at the edges and at another provider' : 'at the edges'
}

function lineOf({ domain, check, error }: CheckedDomain): OutcomeLine {
  if (error !== undefined) return failedLine(domain, error)
  const { compared, problems, notes, isDelegated } = check
  const parts = [
    placeOf(check),
    compared > 0 ? `${counted(compared, 'record set')} compared` : !isDelegated && 'nothing to compare with',
    problems.length > 0 && counted(problems.length, 'problem'),
    notes.length > 0 && counted(notes.length, 'note'),
  ]
  return {
    subject: domain,
    isGood: problems.length === 0,
    text: parts.filter(Boolean).join(', '),
    details: problems,
  }
}

/** Exits with 1 if there is a problem. */
export async function domainCheck(domain: string, options: CheckOptions): Promise<void> {
  const report = await checkDomain({ ...(await domainRequest(domain, options)), from: options.from })
  const { claim, problems, notes, certificates, isDelegated } = report
  if (problems.length > 0) process.exitCode = 1
  if (options.json) return printJson(jsonOf(report))
  const terminal = createTerminal()
  terminal.line()
  for (const text of notes) terminal.line(`  ${terminal.paint('yellow', 'note')}    ${text}`)
  for (const text of problems) terminal.line(`  ${terminal.paint('red', 'problem')} ${text}`)
  const compared = report.compared > 0 ? `${report.compared} record sets were compared. ` : ''
  if (report.isCutOff && !isDelegated) {
    printServers(terminal, claim, report.servers)
    return terminal.line()
  }
  if (problems.length > 0)
    return terminal.line(
      `\n  ${compared}Fix the problems${isDelegated ? '' : ' before you change the name servers'}.\n`,
    )
  const uncertified = certificates.filter(({ missingAt }) => missingAt.length > 0).length
  if (uncertified === 0) terminal.line(`  ${terminal.paint('green', '✔')} ${compared}No problem was found.`)
  else {
    const hostsLack = uncertified === 1 ? '1 host lacks its' : `${uncertified} hosts lack their`
    terminal.line(`\n  ${compared}The records are ready, but ${hostsLack} certificate.`)
    if (!isDelegated)
      terminal.line(
        '  If you change the name servers now, HTTPS fails there as long as the certificate is missing.',
      )
  }
  if (isDelegated) return terminal.line()
  if (report.hasDs)
    terminal.line(
      '  Resolvers must know the new DS and DNSKEY records: wait for their TTLs after you add them.',
    )
  printServers(terminal, claim, report.servers)
  terminal.line()
}
