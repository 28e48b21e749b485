// `inxt domain check`: compares the answers of the present name servers with those of the edges.

import { parseListenAddress } from '../../../base/io/listen-address.ts'
import { addedRecords } from '../../../client/domains/added-records.ts'
import { askParent, otherServersOf } from '../../../client/domains/ask-parent.ts'
import { checkMove } from '../../../client/domains/check-move.ts'
import { reviewZone } from '../../../client/domains/review-zone.ts'
import { listEdges } from '../../../client/registry-from-edges.ts'
import { confirmationHost } from '../../../registry-contract/names/name-servers.ts'
import { printJson } from '../../terminal.ts'
import { nameServersFor } from '../dns/admit-edges.ts'
import { recordsOf } from '../dns/served-records.ts'
import { type DnsOptions, openSession } from '../dns/session.ts'
import { servedKeys } from '../dns/sign.ts'
import { certificateNotes, certificatesAt } from './print-certificates.ts'
import { printServers } from './print-servers.ts'

/** Ends with exit code 1 if there is a problem. */
export async function domainCheck(domain: string, options: DnsOptions & { from?: string }): Promise<void> {
  await using session = await openSession(domain, options)
  const { zone, terminal } = session
  const [parent, { sets }, edges, { claim, label }] = await Promise.all([
    askParent(zone.answering, zone.log.id),
    recordsOf(session),
    listEdges(await session.chain()),
    session.claim(),
  ])
  const edgeAt = (address: string) => edges.find(({ addresses }) => addresses.includes(address))
  const hosts = parent.isDelegated
    ? parent.hosts.filter(({ host }) => host.includes(claim.token))
    : await nameServersFor(session)
  const newServers = hosts.flatMap(({ addresses }) =>
    addresses
      .filter(address => !address.includes(':'))
      .map(address => ({ address, port: edgeAt(address)?.dnsPort ?? 53 })),
  )
  const report = await checkMove({
    domain: session.domain,
    parent,
    sets,
    ownKeys: await servedKeys(session),
    oldServers:
      options.from === undefined ? otherServersOf(parent) : [parseListenAddress('--from', options.from, 53)],
    newServers,
    isEdge: address => edgeAt(address) !== undefined,
  })
  const record = `${confirmationHost(session.domain)} TXT "${claim.token}"`
  const waits =
    parent.isServed || parent.isDelegated
      ? []
      : [`add ${record} at the present provider; edges find it within a minute`]
  // A domain that leaves may be going to the provider of these services.
  const isLeaving = parent.isDelegated && options.from !== undefined
  const review = await reviewZone(session.domain, sets)
  const bound = Object.groupBy(review.bound, ({ loss }) =>
    (loss === 'mail' || loss === 'host') && !isLeaving ? 'problems' : 'notes',
  )
  const problems = [...waits, ...report.problems, ...(bound.problems ?? []).map(({ text }) => text)]
  const notes = [
    ...report.notes,
    ...(zone.log.hasZone ? addedRecords(session.domain, zone.log, label) : []),
    ...(bound.notes ?? []).map(({ text }) => text),
    ...review.warnings,
  ]
  const certificates = parent.isServed && !parent.isDelegated ? await certificatesAt(session, hosts) : []
  notes.push(...(await certificateNotes(session, certificates)))
  if (problems.length > 0) process.exitCode = 1
  if (options.json)
    return printJson({ domain: session.domain, compared: report.compared, problems, notes, certificates })
  terminal.line()
  for (const text of notes) terminal.line(`  ${terminal.paint('yellow', 'note')}    ${text}`)
  for (const text of problems) terminal.line(`  ${terminal.paint('red', 'problem')} ${text}`)
  const compared = report.compared > 0 ? `${report.compared} record sets were compared. ` : ''
  if (problems.length > 0)
    return terminal.line(
      `\n  ${compared}Fix the problems${parent.isDelegated ? '' : ' before you change the name servers'}.\n`,
    )
  const uncertified = certificates.filter(({ missingAt }) => missingAt.length > 0).length
  if (uncertified === 0) terminal.line(`  ${terminal.paint('green', '✔')} ${compared}No problem was found.`)
  else {
    const hostsLack = uncertified === 1 ? '1 host lacks its' : `${uncertified} hosts lack their`
    terminal.line(`\n  ${compared}The records are ready, but ${hostsLack} certificate.`)
    terminal.line('  If you change the name servers now, HTTPS fails there until an authority has issued it.')
  }
  if (parent.isDelegated) return terminal.line()
  if (parent.ds.length > 0)
    terminal.line(
      '  Resolvers must know the new DS and DNSKEY records: wait for their TTLs after you add them.',
    )
  printServers(terminal, claim, hosts)
  terminal.line()
}
