// Dynamic updates (RFC 2136) with TSIG: each one acts on the zone that transfers show, and becomes a change that the
// key of its TSIG signs.
//
// The RFC lets a server silently ignore a CNAME beside other records, and the reverse. Such an update is refused here,
// because the tool would report success for a record that does not exist.

import { isFault } from '../../base/fault.ts'
import { bareReply } from '../authoritative/check-header.ts'
import type { Entry } from '../changes/change.ts'
import { keyAuthor } from '../changes/change-key.ts'
import type { ChangeLog } from '../changes/change-log.ts'
import type { Draft } from '../changes/draft.ts'
import { requireNewRecordsLegible } from '../changes/garbled-records.ts'
import { removeImpliedRecord, showsClaimedSite } from '../changes/implied-records.ts'
import { overridesWith, overrideType } from '../changes/overrides.ts'
import { relativeName } from '../changes/record-sets.ts'
import type { ZoneRecords } from '../changes/zone-records.ts'
import { answerSigned, type Outcome } from '../transfer/answer-signed.ts'
import type { TsigKey } from '../transfer/tsig.ts'
import { classes, rcodes, types, typeText } from '../wire/codes.ts'
import { readHeader } from '../wire/header.ts'
import { foldCase, isWithin, type Name, readName } from '../wire/name.ts'
import { dataText } from '../wire/presentation.ts'
import { readQuestion } from '../wire/question.ts'
import { readData } from '../wire/rdata.ts'
import { Reader } from '../wire/reader.ts'
import { storeUpdate } from './store-update.ts'
import type { Sender } from './update-generated.ts'
import { hasSource, isAddress, removeSource } from './update-hosts.ts'
import { soaBeforeCompaction } from './update-soa.ts'
import { hasSameData, type Operation, refusal, WantedZone } from './wanted-zone.ts'

/** An API token has a certificate. */
type UpdatingKey = TsigKey & { readonly certificate?: string | undefined }

export interface UpdatedZone {
  readonly apex: Name
  readonly keys: readonly TsigKey[]
  /** Returns milliseconds since 1970. */
  readonly date: () => number
  /** Returns what the edges make of a version of the log. */
  recordsOf(log: ChangeLog): ZoneRecords
  /** Whether the key has been used for a transfer lately. */
  hasTransferred(key: TsigKey): boolean
  readonly history: Pick<Sender, 'isOfEdge' | 'wasOfTarget'>
  /** Runs `edit` on a draft, perhaps several times, and resolves when the edges have the change. Throws Faults. */
  change(key: TsigKey, edit: (draft: Draft) => void): Promise<unknown>
  /** Receives the reason of a refusal, which only senders with EDNS get. */
  onRefused(why: string): void
}

interface UpdateRecord {
  readonly name: string
  /** Undefined for ANY. */
  readonly type: string | undefined
  readonly class: number
  readonly ttlS: number
  readonly data: string | undefined
}

interface Message {
  readonly prerequisites: readonly UpdateRecord[]
  readonly updates: readonly UpdateRecord[]
}

/** Ends an update with an rcode. */
class Refusal extends Error {
  readonly rcode: number

  constructor(rcode: number) {
    super(`rcode ${rcode}`)
    this.rcode = rcode
  }
}

/** Returns the response to a packet with the opcode UPDATE. */
export async function answerUpdate(packet: Uint8Array, zone: UpdatedZone): Promise<Uint8Array> {
  try {
    return await answerSigned(packet, zone, (body, key) => apply(body, key, zone))
  } catch (error) {
    if (!isFault(error, 'bytes/malformed')) throw error
    return bareReply(packet, rcodes.FORMERR)
  }
}

async function apply(body: Uint8Array, key: TsigKey, zone: UpdatedZone): Promise<Outcome> {
  try {
    const message = readUpdate(body, zone.apex)
    await zone.change(key, draft => update(draft, message, key, zone))
    return { rcode: rcodes.NOERROR }
  } catch (error) {
    if (error instanceof Refusal) return { rcode: error.rcode }
    if (!isFault(error)) throw error
    zone.onRefused(error.message)
    if (error.code === 'bytes/malformed') return { rcode: rcodes.FORMERR }
    const isRefused = error.code === 'access/denied' || error.code === 'input/invalid'
    return isRefused ? { rcode: rcodes.REFUSED, why: error.message } : { rcode: rcodes.SERVFAIL }
  }
}

/** The general decoder cannot read an update, because its records may lack the data that their type requires. */
function readUpdate(body: Uint8Array, apex: Name): Message {
  const reader = new Reader(body)
  const { answerCount, authorityCount } = readHeader(reader)
  const zone = readQuestion(reader)
  if (zone.type !== types.SOA) throw new Refusal(rcodes.FORMERR)
  if (foldCase(zone.name) !== apex || zone.class !== classes.IN) throw new Refusal(rcodes.NOTAUTH)
  const read = (): UpdateRecord => {
    const [name, type, classCode, ttlS, length] = [
      foldCase(readName(reader)),
      reader.u16(),
      reader.u16(),
      reader.u32(),
      reader.u16(),
    ] as const
    if (!isWithin(name, apex)) throw new Refusal(rcodes.NOTZONE)
    const isMeta = type === 0 || type === types.OPT || (type >= 128 && type <= 255)
    if (isMeta && (type !== types.ANY || length > 0)) throw new Refusal(rcodes.FORMERR)
    const data = length === 0 ? undefined : dataText(readData(reader, type, classes.IN, length), type)
    return {
      name: relativeName(name, apex),
      type: isMeta ? undefined : typeText(type),
      class: classCode,
      ttlS,
      data,
    }
  }
  const prerequisites = Array.from({ length: answerCount }, read)
  return { prerequisites, updates: Array.from({ length: authorityCount }, read) }
}

function update(
  draft: Draft,
  { prerequisites, updates }: Message,
  key: UpdatingKey,
  zone: UpdatedZone,
): void {
  const wanted = new WantedZone(zone.recordsOf(draft.log))
  requirePrerequisites(prerequisites, wanted, draft)
  for (const record of updates) wanted.apply(record.name, record.type, operationOf(record))
  const mayWrite = (name: string, type: string, after: readonly Entry[] = []): boolean => {
    const { by, certificate } = keyAuthor(key.secret, key.certificate)
    return (
      draft.log.refusalOf({ by, certificate, id: '', writes: [{ name, type, after, seen: [] }] }) ===
      undefined
    )
  }
  const dependsOnSoa = prerequisites.some(({ type, data }) => type === 'SOA' && data !== undefined)
  const sender: Sender = {
    ...zone.history,
    hasReadZone: dependsOnSoa || zone.hasTransferred(key),
    mayChange: mayWrite,
    mayOverride: (name, override) => mayWrite(name, overrideType, overridesWith(draft, name, override)),
  }
  for (const { name, type } of updates) if (type === undefined) removeIdleSource(draft, wanted, name)
  storeUpdate({ draft, zone: wanted, sender })
  for (const { name, type, before = [], after } of draft.writes())
    requireNewRecordsLegible([{ name, type, entries: before }], [{ name, type, entries: after }], () => name)
  if (wanted.before.around.hidesHosts) for (const record of updates) requireVisible(record, wanted, draft)
}

/** A SITE or ALIAS record without addresses is in no transfer, but must go when its name is deleted. */
function removeIdleSource(draft: Draft, zone: WantedZone, name: string): void {
  const hasAddress = zone.setsAt(name).some(set => isAddress(set) && set.shown.length > 0)
  if (!hasAddress && hasSource(draft, name)) removeSource(draft, name)
}

/** RFC 2136 §3.2. */
function requirePrerequisites(records: readonly UpdateRecord[], zone: WantedZone, draft: Draft): void {
  for (const { name, type, class: classCode, ttlS, data } of records) {
    const isKnown = classCode === classes.ANY || classCode === classes.NONE
    if (ttlS !== 0 || (classCode === classes.IN ? data === undefined : !isKnown || data !== undefined))
      throw new Refusal(rcodes.FORMERR)
    const types = zone.setsAt(name).flatMap(set => (set.shown.length > 0 ? set.type : []))
    // Each name of a signed zone has these two, and they are made on demand.
    if (zone.before.isSigned && types.length > 0) types.push('RRSIG', 'NSEC')
    const exists = type === undefined ? types.length > 0 : types.includes(type)
    if (classCode === classes.ANY && !exists) throw new Refusal(type ? rcodes.NXRRSET : rcodes.NXDOMAIN)
    if (classCode === classes.NONE && exists) throw new Refusal(type ? rcodes.YXRRSET : rcodes.YXDOMAIN)
  }
  const withData = records.filter(({ data }) => data !== undefined)
  for (const same of Map.groupBy(withData, ({ name, type }) => `${name} ${type}`).values()) {
    const { name, type = '' } = same[0]!
    const given = same.map(({ data }) => ({ data: data! }))
    const { shown } = zone.set(name, type)
    const earlier = type === 'SOA' && shown[0] ? soaBeforeCompaction(draft, shown[0]) : undefined
    if (!hasSameData(type, shown, given) && !(earlier && hasSameData(type, [earlier], given)))
      throw new Refusal(rcodes.NXRRSET)
  }
}

/** RFC 2136 §3.4.1. */
function operationOf({ type, class: classCode, ttlS, data }: UpdateRecord): Operation {
  const isRecord = type !== undefined && data !== undefined
  if (classCode === classes.IN && isRecord && ttlS < 2 ** 31) return { kind: 'add', entry: { ttlS, data } }
  if (classCode === classes.NONE && isRecord && ttlS === 0) return { kind: 'delete', data }
  if (classCode === classes.ANY && data === undefined && ttlS === 0) return { kind: 'clear' }
  throw new Refusal(rcodes.FORMERR)
}

/** Where the addresses of sites and aliases are unknown, their deletion would seem to succeed. */
function requireVisible(
  { name, type, class: classCode, data }: UpdateRecord,
  zone: WantedZone,
  draft: Draft,
): void {
  if (classCode === classes.IN || (type !== undefined && !['A', 'AAAA', 'HTTPS'].includes(type))) return
  const isImplied = zone.before.around.site !== undefined && showsClaimedSite(draft, name)
  if (!isImplied && !hasSource(draft, name)) return
  if (type === undefined) {
    removeSource(draft, name)
    removeImpliedRecord(draft, name)
  } else if (data === undefined || !zone.set(name, type).shown.some(entry => entry.data === data))
    throw refusal(`${name} has its addresses from a site or an ALIAS: change that with \`inxt domain dns\``)
}
