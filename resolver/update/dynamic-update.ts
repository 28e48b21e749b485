// Dynamic updates (RFC 2136) with TSIG: each one becomes a change that the key of its TSIG signs.
//
// The RFC lets a server ignore some updates silently, such as a CNAME beside other records. They are refused here,
// because the tool would report success for a record that does not exist, or for the removal of one that stays.

import { Fault, isFault } from '../../base/fault.ts'
import { bareReply } from '../authoritative/check-header.ts'
import type { Draft } from '../changes/draft.ts'
import { isMadeByEdges, isSameData, relativeName, singleTypes } from '../changes/record-sets.ts'
import { showsClaimedSite } from '../changes/zone-records.ts'
import { answerSigned } from '../transfer/answer-signed.ts'
import type { TsigKey } from '../transfer/tsig.ts'
import { classes, rcodes, types, typeText } from '../wire/codes.ts'
import { readHeader } from '../wire/header.ts'
import { foldCase, isWithin, type Name, readName } from '../wire/name.ts'
import { dataText } from '../wire/presentation.ts'
import { readQuestion } from '../wire/question.ts'
import { readData } from '../wire/rdata.ts'
import { Reader } from '../wire/reader.ts'

export interface UpdatedZone {
  readonly apex: Name
  readonly keys: readonly TsigKey[]
  /** Returns milliseconds since 1970. */
  readonly date: () => number
  /** Runs `edit` on a draft, perhaps several times, and resolves when the edges have the change. Throws Faults. */
  change(key: TsigKey, edit: (draft: Draft) => void): Promise<unknown>
  /** Receives the reason of a refusal, for which the response has no room. */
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

async function apply(body: Uint8Array, key: TsigKey, zone: UpdatedZone): Promise<number> {
  try {
    const { prerequisites, updates } = readUpdate(body, zone.apex)
    await zone.change(key, draft => {
      requirePrerequisites(prerequisites, draft)
      for (const update of updates) applyUpdate(update, draft)
      for (const update of updates) if (update.class !== classes.IN) requireRemoved(update, draft)
    })
    return rcodes.NOERROR
  } catch (error) {
    if (error instanceof Refusal) return error.rcode
    if (!isFault(error)) throw error
    zone.onRefused(error.message)
    if (error.code === 'bytes/malformed') return rcodes.FORMERR
    return error.code === 'access/denied' || error.code === 'input/invalid' ? rcodes.REFUSED : rcodes.SERVFAIL
  }
}

/** The general decoder cannot read an update, because its records may lack the data that their type requires. */
function readUpdate(body: Uint8Array, apex: Name) {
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

/** RFC 2136 §3.2. */
function requirePrerequisites(records: readonly UpdateRecord[], draft: Draft): void {
  for (const { name, type, class: classCode, ttlS, data } of records) {
    const isKnown = classCode === classes.ANY || classCode === classes.NONE
    if (ttlS !== 0 || (classCode === classes.IN ? data === undefined : !isKnown || data !== undefined))
      throw new Refusal(rcodes.FORMERR)
    const exists = (type === undefined ? draft.typesAt(name) : draft.entriesOf(name, type)).length > 0
    if (classCode === classes.ANY && !exists) throw new Refusal(type ? rcodes.NXRRSET : rcodes.NXDOMAIN)
    if (classCode === classes.NONE && exists) throw new Refusal(type ? rcodes.YXRRSET : rcodes.YXDOMAIN)
  }
  const withData = records.filter(({ data }) => data !== undefined)
  for (const wanted of Map.groupBy(withData, ({ name, type }) => `${name} ${type}`).values()) {
    const { name, type = '' } = wanted[0]!
    const [own, given] = [draft.entriesOf(name, type), wanted].map(set => set.map(({ data }) => data!))
    const covers = (a: string[], b: string[]) => a.every(one => b.some(other => isSameData(type, one, other)))
    if (!covers(own!, given!) || !covers(given!, own!)) throw new Refusal(rcodes.NXRRSET)
  }
}

/** Answers and transfers show the records that edges make like all others, but no update can remove them. */
function requireRemoved({ name, type, data }: UpdateRecord, draft: Draft): void {
  const { log } = draft
  if (type !== undefined && isMadeByEdges({ name, type }))
    throw new Fault('input/invalid', `the edges generate ${name} ${type} themselves`)
  const own = type === undefined ? [] : log.entriesOf(name, type)
  if (data !== undefined && own.some(entry => isSameData(type!, entry.data, data))) return
  const makerIn = (zone: Pick<Draft, 'entriesOf'>): string | undefined => {
    const entriesOf = zone.entriesOf.bind(zone)
    const isAddress = type === undefined || type === 'A' || type === 'AAAA'
    if (isAddress && entriesOf(name, 'ALIAS').length > 0) return 'an ALIAS'
    const isOfSite = isAddress || (type === 'HTTPS' && entriesOf(name, type).length === 0)
    const showsSite =
      entriesOf(name, 'SITE').length > 0 ||
      showsClaimedSite({ apex: log.apex, settings: log.settings, entriesOf }, name)
    return isOfSite && showsSite ? 'a site' : undefined
  }
  const maker = makerIn(log) && makerIn(draft)
  if (maker !== undefined)
    throw new Fault(
      'input/invalid',
      `${name} has its addresses from ${maker}: change that with \`inxt domain dns\``,
    )
}

/** RFC 2136 §3.4. */
function applyUpdate({ name, type, class: classCode, ttlS, data }: UpdateRecord, draft: Draft): void {
  if (classCode === classes.IN && type !== undefined && data !== undefined && ttlS < 2 ** 31) {
    if (singleTypes.includes(type)) draft.replace({ name, type, entries: [{ ttlS, data }] })
    else draft.add(name, type, { ttlS, data })
  } else if (classCode === classes.NONE && type !== undefined && data !== undefined && ttlS === 0) {
    draft.remove(name, type, data)
  } else if (classCode === classes.ANY && data === undefined && ttlS === 0) {
    const removed = type === undefined ? draft.typesAt(name).filter(own => own !== 'SOA') : [type]
    for (const own of removed) draft.replace({ name, type: own, entries: [] })
  } else throw new Refusal(rcodes.FORMERR)
}
