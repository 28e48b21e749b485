// Reads what a message says about one name and type, and leaves out what its sender has no authority for.
//
// A chain of aliases is read step by step, so that each step can be validated and cached under its own name. The CNAME
// of a DNAME is computed here, because servers do not sign it (RFC 6672 §5.3.1).

import { signedLabelCount } from '../../resolver/dnssec/rrsig.ts'
import { classes, rcodes, types } from '../../resolver/wire/codes.ts'
import { type Message, rcodeOf } from '../../resolver/wire/message.ts'
import { childOf, foldCase, isWithin, type Name, nameBytesMax, parentOf } from '../../resolver/wire/name.ts'
import { dataOctets, type RecordData } from '../../resolver/wire/rdata.ts'
import type { ResourceRecord } from '../../resolver/wire/record.ts'
import { type Rrset, rrsetsOf, setsByOwner } from '../../resolver/zone/rrset.ts'

export interface ZoneAnswer {
  readonly kind: 'answer' | 'alias' | 'nodata' | 'nxdomain'
  /** The requested RRset; for an alias the CNAME, after the DNAME that it was computed from. */
  readonly sets: readonly Rrset[]
  /** SOA and proofs of a negative answer, or the proofs for a wildcard. */
  readonly authorities: readonly Rrset[]
  /** Owner of the SOA, otherwise the server's zone. For a forwarder, the queried name. */
  readonly zone: Name
}

/** More proofs than any zone needs: three NSEC3 records and those of a DNAME's target. */
const proofsMax = 8
/** Records read per message. Larger sets exist only in attacks and tests. */
const recordsMax = 2000
const stepsMax = 12
export const proofTypes: ReadonlySet<number> = new Set([types.NSEC, types.NSEC3])

/** Loops take less time than `flatMap`, and each answer passes here twice. */
export function recordsIn(sets: readonly Rrset[], hasSignatures: boolean): ResourceRecord[] {
  const records: ResourceRecord[] = []
  for (const { name, type, ttlS, data, signatures } of sets) {
    for (const one of data) records.push({ name, type, class: classes.IN, ttlS, data: one })
    if (!hasSignatures) continue
    for (const one of signatures)
      records.push({ name, type: types.RRSIG, class: classes.IN, ttlS, data: one })
  }
  return records
}

/** Returns the name to which an alias leads. */
export function targetOf({ sets }: Pick<ZoneAnswer, 'sets'>): Name | undefined {
  const data = sets.at(-1)?.data[0]
  return data?.kind === 'host' ? data.host : undefined
}

/**
 * Returns the steps that `message` contains, starting at `name` (lower case); none if it has no usable answer.
 * `isForwarded`: the message is from a resolver that may answer for every zone.
 */
export function readAnswers(
  message: Message,
  zone: Name,
  name: Name,
  type: number,
  isForwarded: boolean,
): ReadonlyMap<Name, ZoneAnswer> {
  const steps = new Map<Name, ZoneAnswer>()
  const rcode = rcodeOf(message)
  if (rcode !== rcodes.NOERROR && rcode !== rcodes.NXDOMAIN && rcode !== rcodes.YXDOMAIN) return steps
  const mayRead = ({ class: code, name: owner }: ResourceRecord): boolean =>
    code === 1 && isWithin(foldCase(owner), zone)
  const signatures = type === types.RRSIG ? signaturesAt(message, name) : undefined
  if (signatures !== undefined)
    return steps.set(name, { kind: 'answer', sets: [signatures], authorities: [], zone })
  const answers = setsByOwner(message.answers.slice(0, recordsMax).filter(mayRead).map(plainCase))
  const authorities =
    message.authorities.length === 0
      ? []
      : rrsetsOf(message.authorities.slice(0, 100).filter(mayRead).map(plainCase))
  const soa = authorities.find(set => set.type === types.SOA)
  const soaZone = soa && foldCase(soa.name)
  const isOwn = (at: Name): boolean => soaZone !== undefined && isWithin(at, soaZone)
  const proofs = authorities.filter(set => proofTypes.has(set.type)).slice(0, proofsMax)
  for (let at = name; steps.size < stepsMax && !steps.has(at);) {
    const found = positive(answers, at, type, isForwarded ? at : zone, proofs)
    if (found === undefined) {
      // An alias may lead to a zone below, whose names the server of the zone above may wrongly deny.
      if (isOwn(at) && (isForwarded || at === name)) steps.set(at, negative(rcode, soa, proofs, soaZone!))
      else if (at === name) steps.set(at, negative(rcode, undefined, proofs, isForwarded ? at : zone))
      return steps
    }
    steps.set(at, found)
    const target = found.kind === 'alias' ? targetOf(found) : undefined
    if (target === undefined || !isWithin(foldCase(target), zone)) return steps
    at = foldCase(target)
  }
  return steps
}

/** Collects signatures into an RRset, which they form only in the answer to an RRSIG query. */
function signaturesAt({ answers }: Message, name: Name): Rrset | undefined {
  const records = answers.filter(record => record.type === types.RRSIG && foldCase(record.name) === name)
  if (records.length === 0) return undefined
  return { name, type: types.RRSIG, ttlS: 0, data: records.map(({ data }) => data), signatures: [] }
}

/**
 * Converts names to lower case. Servers shorten names by pointing to the question, whose letters have a random case.
 */
function plainCase(record: ResourceRecord): ResourceRecord {
  const name = foldCase(record.name)
  const data = plainData(record)
  return name === record.name && data === record.data ? record : { ...record, name, data }
}

function plainData({ data, type }: ResourceRecord): RecordData {
  switch (data.kind) {
    case 'host':
      return type === types.PTR ? data : { ...data, host: foldCase(data.host) }
    case 'exchange':
      return { ...data, host: foldCase(data.host) }
    case 'authority':
      return { ...data, primary: foldCase(data.primary), mailbox: foldCase(data.mailbox) }
    default:
      return data
  }
}

function negative(rcode: number, soa: Rrset | undefined, proofs: readonly Rrset[], zone: Name): ZoneAnswer {
  const authorities = soa === undefined ? proofs : [soa, ...proofs]
  return { kind: rcode === rcodes.NXDOMAIN ? 'nxdomain' : 'nodata', sets: [], authorities, zone }
}

function positive(
  answers: ReadonlyMap<Name, readonly Rrset[]>,
  name: Name,
  type: number,
  zone: Name,
  proofs: readonly Rrset[],
): ZoneAnswer | undefined {
  const own = answers.get(name) ?? []
  const found = type === types.ANY ? own : own.filter(set => set.type === type)
  const answer = (kind: ZoneAnswer['kind'], sets: readonly Rrset[]): ZoneAnswer => {
    return { kind, sets, authorities: sets.some(isExpanded) ? proofs : [], zone }
  }
  for (let above = name; above !== '' && (found.length === 0 || answers.size > 1);) {
    above = parentOf(above)
    const dname = answers.get(above)?.find(set => set.type === types.DNAME)
    const alias = dname && computedAlias(name, above, dname)
    if (alias !== undefined) return answer(type === types.CNAME ? 'answer' : 'alias', [dname!, alias])
  }
  if (found.length > 0) return answer('answer', found)
  const cname = own.find(set => set.type === types.CNAME)
  if (cname === undefined) return undefined
  // Several CNAME records at one name are an error of the zone (RFC 2181 §10.1). Other resolvers follow the first.
  return answer('alias', [cname.signatures.length > 0 ? cname : { ...cname, data: cname.data.slice(0, 1) }])
}

/** Returns the CNAME that a DNAME implies (RFC 6672 §3.1). */
function computedAlias(name: Name, owner: Name, dname: Rrset): Rrset | undefined {
  const target = dataOctets(dname.data[0]!)
  const host = (name.slice(0, name.length - owner.length) +
    Buffer.from(target.subarray(0, -1)).toString('latin1')) as Name
  if (host.length > nameBytesMax) return undefined
  return { name, type: types.CNAME, ttlS: dname.ttlS, data: [{ kind: 'host', host }], signatures: [] }
}

/** The signature of a set from a wildcard covers fewer labels than the name has (RFC 4035 §5.3.2). */
export function isExpanded({ name, signatures }: Rrset): boolean {
  return signatures.some(data => dataOctets(data)[3]! < signedLabelCount(name))
}

export function wildcardAt(encloser: Name): Name | undefined {
  return encloser.length + 2 > nameBytesMax ? undefined : childOf('*', encloser)
}
