// `inxt domain check`: compares the answers of the present name servers with those of the edges.

import { checkDomain } from '../../../client/domains/check-domain.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { type DnsOptions, domainRequest } from '../dns/session.ts'
import { printServers } from './print-servers.ts'

/** Exits with 1 if there is a problem. */
export async function domainCheck(domain: string, options: DnsOptions & { from?: string }): Promise<void> {
  const report = await checkDomain({ ...(await domainRequest(domain, options)), from: options.from })
  const { claim, problems, notes, certificates, isDelegated } = report
  if (problems.length > 0) process.exitCode = 1
  if (options.json)
    return printJson({ domain: claim.name, compared: report.compared, problems, notes, certificates })
  const terminal = createTerminal()
  terminal.line()
  for (const text of notes) terminal.line(`  ${terminal.paint('yellow', 'note')}    ${text}`)
  for (const text of problems) terminal.line(`  ${terminal.paint('red', 'problem')} ${text}`)
  const compared = report.compared > 0 ? `${report.compared} record sets were compared. ` : ''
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
