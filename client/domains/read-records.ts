// Reads the records of a domain and their history from the edges.

import { Fault, withoutFault } from '../../base/fault.ts'
import { noSite } from '../../registry-contract/names/domain-claims.ts'
import { nameOf } from '../../registry-contract/names/rights.ts'
import type { Entry } from '../../resolver/changes/change.ts'
import { impliedNames, impliedRecords, showsClaimedSite } from '../../resolver/changes/implied-records.ts'
import { isMadeByEdges, type RecordSet, typedName } from '../../resolver/changes/record-sets.ts'
import { isPresigned } from '../../resolver/changes/zone-records.ts'
import type { DnsChange } from '../../services/domains/api/domains.ts'
import { dnsChangesOf } from '../../services/domains/domain-history.ts'
import type { TargetHealth } from '../../services/health/api/health.ts'
import { healthOfRecord, readDomainHealth } from '../health/read-health.ts'
import { nameServersFor } from './admit-edges.ts'
import { type DomainRequest, type DomainSession, openDomain } from './domain-session.ts'
import { exportWarnings, sortedSets, zoneFileOf } from './export-zone.ts'
import { requireReadable } from './guard-domain.ts'
import { teamOf } from './open-zone.ts'
import { recordsOf, type ServedRecords } from './served-records.ts'
import { subdomainsOf } from './subdomains.ts'

export interface DnsRecord extends Entry {
  /** The name below the domain. `@` is the domain itself. */
  readonly name: string
  readonly type: string
  /** Present if the record has a health check: the state of each of its servers that the edges know. */
  readonly health?: readonly TargetHealth[]
}

export interface RecordList {
  readonly domain: string
  /** The name that was asked for, in the spelling of the records. */
  readonly name: string | undefined
  readonly records: readonly DnsRecord[]
  /** The SITE records that the claim implies. They are not among `records`, and can be removed like those. */
  readonly implied: readonly DnsRecord[]
  /** Names that serve the claim's site, because they have no address records. */
  readonly siteAt: readonly string[]
  /** Domains directly below this one. While the edges serve them, they generate their NS and DS records. */
  readonly subdomains: readonly string[]
  /** CID of the published zone file that the records come from. */
  readonly zoneFile: string | undefined
}

export const isOwn = (set: RecordSet): boolean => !isMadeByEdges(set) || set.type === 'NS'

async function impliedIn(session: DomainSession, { file }: ServedRecords) {
  const { log } = session.zone
  const names = file ? [] : impliedNames.filter(name => showsClaimedSite(log, name))
  if (names.length === 0) return { names, sets: [] }
  // A request with a key file also works without the chain, which names the site.
  const found = await session.claim().catch(withoutFault)
  return { names: found?.claim.site === noSite ? [] : names, sets: impliedRecords(log, found?.label) }
}

async function delegatedIn(session: DomainSession, { file }: ServedRecords): Promise<string[]> {
  if (file !== undefined || isPresigned(session.zone.log)) return []
  return (await subdomainsOf(session).catch(withoutFault)) ?? []
}

const recordsIn = (sets: readonly RecordSet[]): DnsRecord[] =>
  sets.flatMap(({ name, type, entries }) => entries.map(entry => ({ name, type, ...entry })))

/** Lists the records of a domain, or those of one name. Faults: input/invalid, content/missing, net/*, chain/*. */
export async function listRecords(
  request: DomainRequest & { readonly name?: string | undefined },
): Promise<RecordList> {
  await using session = await openDomain(request)
  return await recordListOf(session, request.name)
}

export async function recordListOf(session: DomainSession, typed?: string): Promise<RecordList> {
  const { log } = session.zone
  const served = await recordsOf(session)
  requireReadable(session.domain, served.file, {})
  const wanted = typed === undefined ? undefined : typedName(typed, log.apex)
  const isWanted = (name: string): boolean => name === (wanted ?? name)
  const sets = served.sets.filter(set => set.type !== 'SOA' && isOwn(set) && isWanted(set.name))
  const { domain, network } = session
  const hasChecks = sets.some(({ entries }) => entries.some(({ check }) => check))
  const health = (hasChecks && (await readDomainHealth(network.edges, domain).catch(withoutFault))) || []
  const records = recordsIn(sortedSets(log, sets)).map(record =>
    record.check ? { ...record, health: healthOfRecord(health, domain, record) } : record,
  )
  const implied = await impliedIn(session, served)
  return {
    domain,
    name: wanted,
    records,
    implied: recordsIn(implied.sets).filter(({ name }) => isWanted(name)),
    siteAt: implied.names.filter(isWanted),
    subdomains: (await delegatedIn(session, served)).filter(one => isWanted(typedName(one, log.apex))),
    zoneFile: served.file?.root,
  }
}

export interface ZoneExport {
  readonly domain: string
  /** Zone file with one character per byte; write it as latin1. */
  readonly zoneFile: string
  /** Warnings about records that another provider cannot serve. */
  readonly warnings: readonly string[]
}

/** Returns the records of a domain as a zone file. Faults as `listRecords`. */
export async function exportRecords(request: DomainRequest): Promise<ZoneExport> {
  await using session = await openDomain(request)
  const exported = await zoneExportOf(session)
  if (exported !== undefined) return exported
  throw new Fault('content/missing', `no records of ${session.domain} can be read from the edges`)
}

/** Returns undefined if the domain has no zone. Fault content/missing if its published file cannot be read. */
export async function zoneExportOf(session: DomainSession): Promise<ZoneExport | undefined> {
  const { domain, zone } = session
  const served = await recordsOf(session)
  requireReadable(domain, served.file, {})
  if (served.sets.length === 0) return undefined
  const own = served.sets.filter(isOwn)
  const implied = await impliedIn(session, served)
  const zoneFile = zoneFileOf(zone.log, own, await nameServersFor(session), implied.sets)
  const warnings = exportWarnings(own, implied.names, await delegatedIn(session, served))
  return { domain, zoneFile, warnings }
}

export interface RecordHistory {
  readonly domain: string
  /** `by` is the name of a member or key for people, and `account` its address. */
  readonly changes: readonly Pick<
    DnsChange & { account: string },
    'id' | 'at' | 'by' | 'account' | 'note' | 'difference'
  >[]
}

/** Lists the last `count` changes of records, or 20, the newest first. Faults as `listRecords`. */
export async function listRecordChanges(
  request: DomainRequest & { readonly count?: number },
): Promise<RecordHistory> {
  await using session = await openDomain(request)
  const { log } = session.zone
  const { owner } = log.id
  // With a key file, this also works without the chain.
  const team = await session
    .chain()
    .then(chain => teamOf(chain, owner))
    .catch(withoutFault)
  const roster = team?.rosterOf(owner)
  const describe = ({ id, at, by: account, keyName, note, difference }: DnsChange) => {
    const by = keyName === undefined ? (roster ? nameOf(roster, account) : 'owner') : `key ${keyName}`
    return { id, at, by, account, note, difference }
  }
  const claimed = team && (await session.claim().catch(withoutFault))
  const changes = dnsChangesOf(log, claimed?.claim, request.count ?? 20)
  return { domain: session.domain, changes: changes.map(describe) }
}
