// Compares the answers of the present name servers of a domain with those of the edges, and checks DNSSEC and HTTPS.

import { withoutFault } from '../../base/fault.ts'
import { parseListenAddress } from '../../base/io/listen-address.ts'
import { type ClaimEntry, noSite } from '../../registry-contract/names/domain-claims.ts'
import { confirmationHost, type NameServer } from '../../registry-contract/names/name-servers.ts'
import { holderOf } from '../../registry-contract/names/team.ts'
import { admittedList } from '../../resolver/changes/change.ts'
import { impliedRecords } from '../../resolver/changes/implied-records.ts'
import { claimWithHosts, targetsOf } from '../checks/choose-hosts.ts'
import { checkGlueOf, cutOffSuffix } from '../checks/domain-glue.ts'
import { leftoverDelegation } from '../checks/leftover-delegation.ts'
import { listEdges } from '../edges/registry-from-edges.ts'
import type { EdgeReport } from '../edges/status.ts'
import { partnerFindings, reportsOnPartners } from '../partners/partner-notes.ts'
import { addedRecords } from './added-records.ts'
import { nameServersFor } from './admit-edges.ts'
import { otherServersOf } from './ask-parent.ts'
import { checkMove } from './check-move.ts'
import { reportCertificates } from './domain-certificates.ts'
import { type DomainRequest, type DomainSession, openDomain } from './domain-session.ts'
import type { CheckedCertificate } from './early-certificates.ts'
import { delegates } from './hidden-records.ts'
import { checkListedServers, isCutOff } from './listed-servers.ts'
import { originProblems } from './looping-origins.ts'
import { parentInUse } from './moving-parent.ts'
import { type OwnDomain, ownDomains } from './own-domains.ts'
import { reviewZone } from './review-zone.ts'
import { recordsOf, servedKeys } from './served-records.ts'
import { cutsOf } from './subdomains.ts'
import { undelegatedSuffix } from './suffix-delegation.ts'
import { visitDomain } from './visit-domain.ts'
import { mailProblems } from './zone-warnings.ts'

export interface DomainCheck {
  readonly claim: ClaimEntry
  /** The number of record sets that were compared. */
  readonly compared: number
  /** Problems to fix before the domain works at the edges. */
  readonly problems: readonly string[]
  readonly notes: readonly string[]
  readonly certificates: readonly CheckedCertificate[]
  /** The name servers at the edges. The registrar has them already if `isDelegated`. */
  readonly servers: readonly NameServer[]
  readonly isDelegated: boolean
  /** Name servers of another provider that answer beside those of the edges. */
  readonly otherHosts: readonly string[]
  /** Whether no address is found for any name server at the parent. */
  readonly isCutOff: boolean
  /** Whether the name servers of other domains depend on glue of this one that must change. */
  readonly hasWrongSharedGlue: boolean
  /** Whether the parent zone has a DS record. */
  readonly hasDs: boolean
}

const noRecords = (domain: string): string =>
  `the domain has no records yet: run \`inxt domain add ${domain} FILE\` again`

const oldKeys = (domain: string): string =>
  "the zone still has the old provider's keys. When its name servers have left the caches, " +
  `remove its DS record, and run \`inxt domain dns sign ${domain} --alone\``

/**
 * Checks a domain before or after its name servers change. `from` is a name server of the other provider; the default
 * is those at the parent. Faults: input/invalid, net/unreachable, chain/*.
 */
export async function checkDomain(
  request: DomainRequest & { readonly from?: string | undefined },
): Promise<DomainCheck> {
  await using session = await openDomain(request)
  const chain = await session.chain()
  // Some endpoints of open networks cannot list the events of an owner.
  const own = await ownDomains(chain, holderOf((await session.claim()).claim)).catch(withoutFault)
  const reports = await reportsOnPartners(chain, session.network)
  const check = await checkSession(session, own ?? [], request.from, reports)
  // A check of all domains reports this once, for the domain that has the glue.
  const cutOff = await cutOffSuffix(session, own ?? [], check.servers)
  return cutOff === undefined ? check : { ...check, problems: [cutOff, ...check.problems] }
}

/** `own` has the other domains of the owner, which may be above or below this one. Faults as `checkDomain`. */
export async function checkSession(
  session: DomainSession,
  own: readonly OwnDomain[],
  from: string | undefined,
  reports: readonly EdgeReport[],
): Promise<DomainCheck> {
  const { zone, domain } = session
  const [parent, { sets, file }, edges, { claim, label }] = await Promise.all([
    parentInUse(session, own),
    recordsOf(session),
    listEdges(await session.chain()),
    session.claim(),
  ])
  const edgeAt = (address: string) => edges.find(({ addresses }) => addresses.includes(address))
  const hosts = parent.isDelegated ? parent.ownHosts : await nameServersFor(session)
  const { suffix } = (await session.chain()).addresses
  const glue = checkGlueOf(claim, parent, hosts, {
    edges,
    suffix,
    admitted: admittedList(zone.log.settings) ?? 'all',
  })
  const newServers = glue.addresses
    .filter(address => !address.includes(':'))
    .map(address => ({ address, port: edgeAt(address)?.dnsPort ?? 53 }))
  // A mere claim of a subdomain may have no effect, and then this zone answers for its names.
  const subzones = own
    .map(one => one.claim)
    .filter(
      ({ name, isAdded }) => name.endsWith(`.${domain}`) && (isAdded || delegates({ domain, sets }, name)),
    )
    .map(({ name }) => name)
  const implied = file === undefined ? impliedRecords(zone.log, label).map(({ name }) => name) : undefined
  const listed = await checkListedServers(domain, parent)
  const report = await checkMove({
    domain: session.domain,
    parent,
    sets,
    implied: implied ?? [],
    subzones,
    ownKeys: await servedKeys(session),
    oldServers: from === undefined ? otherServersOf(listed) : [parseListenAddress('--from', from, 53)],
    newServers,
    isEdge: address => edgeAt(address) !== undefined,
  })
  const record = `${confirmationHost(session.domain)} TXT "${claim.token}"`
  const waits =
    parent.isServed || parent.isDelegated || claim.isAdded
      ? []
      : [`add ${record} at the current provider; edges find it within a minute`]
  const isToMove = !parent.isDelegated && parent.hosts.length > 0
  const unfindable = isToMove ? await undelegatedSuffix(await session.chain(), domain, hosts) : undefined
  // A domain that leaves may be going to the provider of these services.
  const isLeaving = parent.isDelegated && from !== undefined
  const hasMoved = parent.isDelegated && parent.otherServers.length === 0 && !isLeaving
  const leftover = hasMoved ? await leftoverDelegation(session, own, parent) : undefined
  const review = await reviewZone(session.domain, sets, implied)
  const bound = Object.groupBy(review.bound, ({ loss }) =>
    (loss === 'mail' || loss === 'host') && !isLeaving ? 'problems' : 'notes',
  )
  const mail = mailProblems(domain, [...sets, ...cutsOf(domain, subzones)], suffix)
  const https =
    parent.isServed && !isLeaving ? await reportCertificates(session, hosts, parent.isDelegated) : undefined
  const claims = [await claimWithHosts(await session.chain(), { claim, label }, sets)]
  const targets = parent.isDelegated && !isLeaving ? targetsOf({ domain, claims }) : []
  const visited = await visitDomain(session, targets, newServers)
  const advice = isLeaving ? [] : (parent.partnerAdvice ?? [])
  const partners = partnerFindings(reports, advice, parent.isDelegated)
  return {
    claim,
    compared: report.compared,
    problems: [
      ...waits,
      ...glue.problems,
      ...listed.problems,
      ...(leftover?.isProblem ? [leftover.text] : []),
      ...(unfindable === undefined ? [] : [unfindable]),
      ...(claim.site === noSite && !zone.log.hasZone && file === undefined ? [noRecords(domain)] : []),
      ...report.problems,
      ...mail,
      ...(isLeaving ? [] : await originProblems(session, sets, implied ?? [])),
      ...(bound.problems ?? []).map(({ text }) => text),
      ...(https?.problems ?? []),
      ...visited.problems,
      ...partners.problems,
    ],
    notes: [
      ...glue.notes,
      ...(isLeaving ? [] : listed.notes),
      ...(leftover?.isProblem === false ? [leftover.text] : []),
      ...report.notes,
      ...(zone.log.hasZone ? addedRecords(session.domain, zone.log, label) : []),
      ...(hasMoved && zone.log.settings.signing?.otherKeys.length ? [oldKeys(domain)] : []),
      ...(bound.notes ?? []).map(({ text }) => text),
      ...review.warnings.filter(text => !mail.includes(text)),
      ...(https?.notes ?? []),
      ...visited.notes,
      ...partners.notes,
    ],
    certificates: https?.certificates ?? [],
    servers: hosts,
    isDelegated: parent.isDelegated,
    otherHosts: listed.otherHosts,
    isCutOff: from === undefined && isCutOff(parent),
    hasWrongSharedGlue: glue.isShared,
    hasDs: parent.ds.length > 0,
  }
}
