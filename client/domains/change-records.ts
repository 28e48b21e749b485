// Adds, replaces and removes the records of a domain, and takes changes back. None of this needs a transaction.

import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { checkText, invalidCheck, parseCheck } from '../../base/health-checks/check-definition.ts'
import { isWithinDomain } from '../../base/text/within-domain.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { requireDomain } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { isOfSameTeam, siteRecordRefusal } from '../../registry-contract/names/domain-rights.ts'
import { holderOf } from '../../registry-contract/names/team.ts'
import type { Entry } from '../../resolver/changes/change.ts'
import { type Draft, differenceLines } from '../../resolver/changes/draft.ts'
import { requireNewRecordsLegible } from '../../resolver/changes/garbled-records.ts'
import { removeImpliedRecord, showsClaimedSite } from '../../resolver/changes/implied-records.ts'
import { repeatedPolicies } from '../../resolver/changes/mail-policies.ts'
import { type RecordSet, typedData, typedName, typedType } from '../../resolver/changes/record-sets.ts'
import { hostsNamedBy } from '../../resolver/changes/referrers.ts'
import { type Name, parseName } from '../../resolver/wire/name.ts'
import { awaitFirstResults } from '../health/first-results.ts'
import { healthOfRecord, readDomainHealth } from '../health/read-health.ts'
import { signerAddress } from '../operations/signed-request.ts'
import { changeZone, type RecordChange, tryChange } from './change-zone.ts'
import { chooseUndo } from './choose-undo.ts'
import { type DomainRequest, type DomainSession, openDomain } from './domain-session.ts'
import { removeRecords, setRecords, undoChange } from './edit-records.ts'
import { hostOf } from './guard-domain.ts'
import { mailHostNames, requireMailKept } from './guard-mail.ts'
import { requireOriginsKept } from './looping-origins.ts'
import { teamOf } from './open-zone.ts'
import type { Edit } from './remote-zone.ts'
import { zoneOpener } from './served-records.ts'
import { addedSubdomainsOf, cutsOf, subdomainsOf } from './subdomains.ts'
import { requireCachedMailKept, requireMailOfOthers } from './zone-mail.ts'

export interface ChangeRequest extends DomainRequest {
  /** Return the diff and warnings without changing anything. */
  readonly dryRun?: boolean | undefined
  /** Allow a change that leaves a name without its mail server. */
  readonly dropMx?: boolean | undefined
  /** Receives the difference before it is signed. Throw an error to cancel. */
  readonly onDifference?: (difference: readonly string[]) => void
}

export interface RecordRequest extends ChangeRequest {
  /** The name below the domain, such as `www`. `@` is the domain itself. */
  readonly name: string
  readonly type: string
  /** The data as in a zone file. A list holds several addresses for A and AAAA, or else the fields of one record. */
  readonly data: string | readonly string[]
  /** Defaults to 300, or to 30 if one of the following fields is set. */
  readonly ttlS?: number | undefined
  /** The share of the answers that name this server. */
  readonly weight?: number | undefined
  /** Health check, such as `tcp:5432` or `https:443/health status=200`. A failing server is left out of answers. */
  readonly check?: string | undefined
  /** Return this server only while all others are failing. */
  readonly isBackup?: boolean | undefined
  /** The address of the edge that is nearest to the server. */
  readonly near?: string | undefined
  /** Limits an ALIAS to the IPv4 or IPv6 addresses of its target. */
  readonly family?: 4 | 6 | undefined
}

const defaultTtlS = 300
/** Resolvers must notice a failover soon. */
const chosenTtlS = 30
/** An implied record is listed as SITE, and answered with addresses. */
const impliedTypes = ['SITE', 'A', 'AAAA']

/**
 * Adds a record to the set of its name and type, and removes the record with the data `insteadOf` in the same change.
 * Faults: input/invalid, access/denied, dns/*, net/unreachable, chain/*.
 */
export async function addRecord(
  request: RecordRequest & { readonly insteadOf?: string | undefined },
): Promise<RecordChange> {
  const set = typedSet(request)
  const { name, type, entries } = set
  await using session = await openFor(request, set)
  await requireServable(session, set, request)
  const begin = await zoneOpener(session)
  const { insteadOf } = request
  const change = await carryOut(session, 'add', request, draft => {
    begin(draft)
    if (insteadOf !== undefined) removeRecords(draft, name, type, typedData(type, insteadOf, draft.log.apex))
    // Without a TTL, the record inherits that of its set.
    const ttlS = request.ttlS ?? draft.entriesOf(name, type)[0]?.ttlS
    for (const entry of entries) draft.add(name, type, { ...entry, ttlS: ttlS ?? entry.ttlS })
    requireOnePolicy(draft, set)
  })
  return await withHealth(session, set, await withHiddenWarning(session, set, change))
}

/** Replaces the records of a name and type. Faults as `addRecord`. */
export async function setRecord(request: RecordRequest): Promise<RecordChange> {
  const set = typedSet(request)
  await using session = await openFor(request, set)
  await requireServable(session, set, request)
  const begin = await zoneOpener(session)
  const change = await carryOut(session, 'set', request, draft => {
    begin(draft)
    setRecords(draft, set)
  })
  return await withHealth(session, set, await withHiddenWarning(session, set, change))
}

/** Removes a record, also an implied one, or without `data` all of the name and type. Faults as `addRecord`. */
export async function removeRecord(
  request: ChangeRequest & Pick<RecordRequest, 'name' | 'type'> & Partial<Pick<RecordRequest, 'data'>>,
): Promise<RecordChange> {
  const apex = apexOf(request)
  const name = typedName(request.name, apex)
  const type = typedType(request.type)
  const { data } = request
  const all =
    data === undefined ? [undefined] : dataWords(type, data).map(text => typedData(type, text, apex))
  await using session = await openDomain(request, [name, ...mailHostNames])
  const begin = await zoneOpener(session)
  const site = impliedTypes.includes(type) ? await impliedSiteAt(session, name) : undefined
  if (site !== undefined && type !== 'SITE') throw impliedAddresses(session.domain, name, type, site)
  const isImplied = site !== undefined && (all[0] ?? site) === site
  const change = await carryOut(session, 'remove', request, draft => {
    if (isImplied) begin(draft)
    if (isImplied && removeImpliedRecord(draft, name)) return
    for (const one of all) removeRecords(draft, name, type, one)
  })
  if (type !== 'SITE' || change.change === null) return change
  const next = await impliedSiteAt(session, name).catch(withoutFault)
  if (next === undefined) return change
  const warning =
    `${hostOf(name, session.domain)} now shows ${next}, the site of the claim. ` +
    `To remove that too: inxt domain dns remove ${session.domain} ${name} SITE`
  return { ...change, warnings: [...change.warnings, warning] }
}

/** Returns the site that a host shows without a record of its own. */
async function impliedSiteAt(session: DomainSession, name: string): Promise<string | undefined> {
  return showsClaimedSite(session.zone.log, name) ? (await session.claim()).label : undefined
}

function impliedAddresses(domain: string, name: string, type: string, site: string): Fault {
  return new Fault('input/invalid', `${hostOf(name, domain)} has no ${type} record of its own`, {
    meaning: `Its addresses are those of the site ${site}, which the claim of the domain implies.`,
    hint: `Remove them with: inxt domain dns remove ${domain} ${name} SITE`,
  })
}

export interface UndoRequest extends ChangeRequest {
  /** Change id, or a prefix of it. Defaults to the signer's latest change that has not been undone. */
  readonly change?: string | undefined
}

/** Reverts a record change with a new change. Faults as `addRecord`. */
export async function undoRecordChange(request: UndoRequest): Promise<RecordChange> {
  await using session = await openDomain(request)
  const { change, warnings } = await chooseUndo(session, request.change)
  const made = await carryOut(session, `undo ${change.id.slice(0, 8)}`, request, draft =>
    undoChange(draft, change),
  )
  return { ...made, warnings: [...warnings, ...made.warnings] }
}

function carryOut(
  session: DomainSession,
  note: string,
  { dryRun, dropMx, onDifference }: ChangeRequest,
  edit: Edit,
): Promise<RecordChange> {
  const guarded: Edit = async draft => {
    await edit(draft)
    if (!dropMx) await requireMailAfter(session, draft)
    await requireOriginsKept(session, draft)
  }
  if (dryRun) return tryChange(session, guarded)
  return changeZone(session, note, async draft => {
    await guarded(draft)
    onDifference?.(differenceLines(draft.writes()))
  })
}

/** A subdomain's zone may have the mail server. The chain lists these zones, so it is read only before a refusal. */
async function requireMailAfter(session: DomainSession, draft: Draft): Promise<void> {
  const { domain, network } = session
  const [before, after] = [draft.log.recordSets(), draft.recordSets()]
  const change = { domain, network, before, after, isEdit: true }
  try {
    requireMailKept(change)
  } catch (error) {
    if (!isFault(error) || session.key !== undefined) throw error
    const cuts = cutsOf(domain, (await subdomainsOf(session).catch(withoutFault)) ?? [])
    requireMailKept({ ...change, before: [...before, ...cuts], after: [...after, ...cuts] })
  }
  await requireMailOfOthers(session, before, after)
  await requireCachedMailKept(session, change, draft)
}

/** Fault input/invalid if the draft gives a name a second SPF, DKIM or DMARC record. */
function requireOnePolicy(draft: Draft, { name, type }: RecordSet): void {
  const { domain } = draft.log.id
  const before = repeatedPolicies({ name, type, entries: draft.log.entriesOf(name, type) })
  const kind = repeatedPolicies({ name, type, entries: draft.entriesOf(name, type) }).find(
    one => !before.includes(one),
  )
  if (kind === undefined) return
  throw new Fault('input/invalid', `${hostOf(name, domain)} has its ${kind} record already`, {
    meaning: 'Mail servers accept none of several, so nothing was changed.',
    hint: 'Edit that record instead.',
    terminalHint: 'Add the combined record with --instead-of and the text of the old one.',
  })
}

/** Several addresses are several records. The data of every other type may have spaces. */
function dataWords(type: string, data: RecordRequest['data']): readonly string[] {
  const words = [data].flat()
  return type === 'A' || type === 'AAAA' ? words : [words.join(' ')]
}

const apexOf = ({ domain }: DomainRequest): Name => parseName(requireDomain(domain))

function openFor(request: DomainRequest, set: RecordSet): Promise<DomainSession> {
  return openDomain(request, [set.name, ...hostsNamedBy(set, apexOf(request)), ...mailHostNames])
}

function typedSet(request: RecordRequest): RecordSet {
  const apex = apexOf(request)
  const name = typedName(request.name, apex)
  const type = typedType(request.type)
  const choice = choiceOf(request)
  const family = familyOf(type, request)
  const ttlS = request.ttlS ?? (Object.keys(choice).length > 0 ? chosenTtlS : defaultTtlS)
  const texts = new Set(dataWords(type, request.data).map(text => typedData(type, text, apex)))
  if (texts.size === 0) throw new Fault('input/invalid', `the ${type} record has no data`)
  const entries = [...texts].map(data => ({ ttlS, data, ...choice, ...family }))
  requireNewRecordsLegible([], [{ name, type, entries }], () => hostOf(name, requireDomain(request.domain)))
  return { name, type, entries }
}

function familyOf(type: string, { family }: RecordRequest): Pick<Entry, 'family'> {
  if (family === undefined) return {}
  if (family !== 4 && family !== 6) throw new Fault('input/invalid', 'the address family must be 4 or 6')
  if (type !== 'ALIAS')
    throw new Fault('input/invalid', `an address family applies to ALIAS records, and not to ${type}`)
  return { family }
}

async function requireServable(
  session: DomainSession,
  set: RecordSet,
  request: ChangeRequest,
): Promise<void> {
  const { data } = set.entries[0]!
  if (set.type === 'SITE') await requireOwnSite(session, data)
  if (set.type === 'SITE' && request.dryRun) await requireRightToSite(session, set, request)
}

/** In a dry run, checks the change as the edges would, if a wallet identifies the signer. Fault access/denied. */
async function requireRightToSite(
  session: DomainSession,
  set: RecordSet,
  request: ChangeRequest,
): Promise<void> {
  const site = set.entries[0]!.data
  const isShown = session.zone.log.entriesOf(set.name, 'SITE').some(({ data }) => data === site)
  const chain = await session.chain()
  const domain = await session.claim()
  if (isShown || session.key !== undefined || !domain.claim.isAdded) return
  const account = await signerAddress(request, chain).catch(withoutFault)
  if (account === undefined) return
  const team = await teamOf(chain, domain.claim.owner)
  const refusal = siteRecordRefusal(team, account.toLowerCase(), domain, site, Date.now())
  if (refusal !== undefined) throw new Fault('access/denied', refusal)
}

/** Returns the canonical form of a check, which for a record names its port. Fault input/invalid. */
function recordCheckOf(text: string): string {
  const check = parseCheck(text)
  const port = check.port ?? { http: 80, https: 443, tcp: undefined, udp: undefined }[check.protocol]
  if (port === undefined) throw invalidCheck(text, `needs a port, as in ${check.protocol}:5432`)
  return checkText({ ...check, port })
}

/** Warns of a record that the zone of a subdomain hides. A key file works without the chain, which lists those. */
async function withHiddenWarning(
  session: DomainSession,
  { name, type }: RecordSet,
  change: RecordChange,
): Promise<RecordChange> {
  if (session.key !== undefined || name === '@' || type === 'NS' || type === 'DS') return change
  const host = hostOf(name, session.domain)
  const subdomains =
    (await addedSubdomainsOf(await session.chain(), session.domain).catch(withoutFault)) ?? []
  const subdomain = subdomains.find(one => isWithinDomain(host, one))
  if (subdomain === undefined) return change
  const warning = `The edges answer for ${host} from the zone ${subdomain}, so add the record to that domain.`
  return { ...change, warnings: [...change.warnings, warning] }
}

/** Adds the first results of the checks that the change has set. */
async function withHealth(
  session: DomainSession,
  set: RecordSet,
  change: RecordChange,
): Promise<RecordChange> {
  if (change.change === null || set.entries[0]!.check === undefined) return change
  const { domain, network } = session
  const { name, type } = set
  const read = async () => {
    const all = await readDomainHealth(network.edges, domain)
    return set.entries.flatMap(entry => healthOfRecord(all, domain, { name, type, ...entry }))
  }
  return { ...change, health: await awaitFirstResults(read) }
}

function choiceOf(request: RecordRequest): Omit<Entry, 'ttlS' | 'data'> {
  const { network, weight, isBackup, near } = request
  const check = request.check === undefined ? undefined : recordCheckOf(request.check)
  if (weight !== undefined && weight > 9999)
    throw new Fault('input/invalid', 'the weight must be at most 9999')
  if (near !== undefined && !network.edges.some(({ address }) => address === near))
    throw new Fault('input/invalid', `no edge has the address ${near}`, {
      hint: '`inxt status` lists the edges.',
    })
  return {
    ...(weight !== undefined && { weight }),
    ...(check !== undefined && { check }),
    ...(isBackup && { isBackup }),
    ...(near !== undefined && { near }),
  }
}

/** Fault input/invalid for a site that edges would not show. */
export async function requireOwnSite(session: DomainSession, label: string): Promise<void> {
  const chain = await session.chain()
  const { reader, addresses } = chain
  const { owner, expiresAt } = await readName(reader, addresses, label)
  const isRegistered = expiresAt > (await reader.now()) * 1000
  const { claim, label: shown } = await session.claim()
  const isOwn = owner === holderOf(claim) || label === shown
  if (isRegistered && (isOwn || isOfSameTeam(await teamOf(chain, claim.owner), owner, claim)))
    return session.requireTrust(label)
  throw new Fault(
    'input/invalid',
    `the site ${label} ${isRegistered ? `belongs to ${owner}` : 'is not registered'}`,
    {
      meaning: 'A domain shows the sites of the team or wallet that claimed it.',
      hint: `Publish the site first: inxt publish FOLDER ${label}`,
    },
  )
}
