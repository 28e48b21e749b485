// The look-up algorithm of RFC 1034 §4.3.2, with one method per step.
//
// A look-up finds the closest zone, then the node, then the type; the first step that applies decides. An alias
// restarts the look-up with another name, within the zone and a limited number of times. With DO, the result includes
// signatures and the proofs of RFC 4035 §3.1 and RFC 5155 §7.2. Messages are built elsewhere.

import { assert } from '../../base/fault.ts'
import { classes, rcodes, types } from '../wire/codes.ts'
import { foldCase, isWithin, type Name, nameBytesMax } from '../wire/name.ts'
import type { Question } from '../wire/question.ts'
import type { RecordData } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { wildcardOf } from './denial-proofs.ts'
import { extendedErrors, type ZoneResult } from './lookup-result.ts'
import { distinct, type Rrset } from './rrset.ts'
import { type Cut, encloserOf, type NodeSet, type Zone, type ZoneNode } from './zone.ts'
import { ZoneIndex } from './zone-index.ts'

/** Answers a question of class IN, with proofs if `dnssecOk`. */
export type ZoneLookup = (question: Question, dnssecOk?: boolean) => ZoneResult

/** Creates the look-up function for `zones`. The closest zone answers. */
export function createZoneLookup(zones: readonly Zone[]): ZoneLookup {
  const index = new ZoneIndex(zones)
  return (question, dnssecOk = false) => {
    const name = foldCase(question.name)
    return lookUpIn(index.find(name, question.type), question, name, dnssecOk)
  }
}

/** Answers from the zone that `ZoneIndex` found for `name`, which is the name of the question in lower case. */
export function lookUpIn(
  zone: Zone | undefined,
  { name: owner, type }: Question,
  name: Name,
  dnssecOk: boolean,
): ZoneResult {
  if (zone === undefined) return notAuthoritative
  if (zone.isUnavailable === true) return notReady
  const apex = owner.slice(name.length - zone.apex.length) as Name
  const secure = dnssecOk && zone.denial !== undefined
  return new Lookup(zone, apex, type, secure).lookUpName(owner, name)
}

/** A name in no zone is REFUSED. An empty answer or a referral to the root would help amplification attacks. */
const notAuthoritative: ZoneResult = {
  kind: 'error',
  rcode: rcodes.REFUSED,
  extendedError: extendedErrors.notAuthoritative,
}

/** The zone could not be loaded. SERVFAIL sends the resolver to another server. */
const notReady: ZoneResult = {
  kind: 'error',
  rcode: rcodes.SERVFAIL,
  extendedError: extendedErrors.notReady,
}

/** Aliases followed per lookup. The client can continue from the last name of the answer. */
const aliasesMax = 8

type Absence = Extract<ZoneResult, { soa: ResourceRecord }>

/** The look-up continues at the target. */
interface Alias {
  readonly target: Name
}

/** State of one lookup across all its aliases. */
class Lookup {
  private readonly zone: Zone
  /** In the letter case of the question. */
  private readonly apex: Name
  private readonly type: number
  private readonly secure: boolean
  /** Alias chain so far, with signatures. */
  private readonly aliases: ResourceRecord[] = []
  /** Proofs that the wildcards in the chain applied. */
  private readonly proofs: Rrset[] = []
  /** First wildcard or DNAME in the chain, in lower case. */
  private through: Name | undefined

  constructor(zone: Zone, apex: Name, type: number, secure: boolean) {
    this.zone = zone
    this.apex = apex
    this.type = type
    this.secure = secure
  }

  /** Repeats step 3 for each alias. `owner` has the case of the question, and `name` is in lower case. */
  lookUpName(owner: Name, name: Name): ZoneResult {
    const { zone, apex } = this
    const seen: Name[] = []
    for (;;) {
      const node = zone.node(name, apex)
      const found =
        node !== undefined
          ? this.#answerExisting(node, owner, name)
          : this.#answerMissing(encloserOf(zone, name, apex), owner, name)
      if ('kind' in found) return found
      seen.push(name)
      const { target } = found
      const folded = foldCase(target)
      if (seen.length >= aliasesMax || !isWithin(folded, zone.apex) || seen.includes(folded))
        return this.#aliasAnswer()
      owner = target
      name = folded
    }
  }

  /** Step 3a, or 3b if the node is below a delegation. The DS of a delegation belongs to this zone. */
  #answerExisting(node: ZoneNode, owner: Name, name: Name): ZoneResult | Alias {
    const { cut } = node
    if (cut !== undefined && !(cut === node && this.type === types.DS)) return this.#delegation(cut, owner)
    return this.#answerFromNode(node, owner, name, undefined)
  }

  /** The name does not exist: a delegation, DNAME or wildcard above it may apply (3b, RFC 6672 §3.2, 3c). */
  #answerMissing(encloser: { node: ZoneNode; name: Name }, owner: Name, name: Name): ZoneResult | Alias {
    if (encloser.node.cut !== undefined) return this.#delegation(encloser.node.cut, owner)
    const dname = encloser.node.rrset(types.DNAME)
    if (dname !== undefined && 'data' in dname) return this.#applyDname(dname, owner, encloser.name)
    const wildcard = this.zone.node(wildcardOf(encloser.name), this.apex)
    if (wildcard !== undefined) {
      this.through ??= wildcardOf(encloser.name)
      return this.#answerFromNode(wildcard, owner, name, encloser.name)
    }
    return this.#nxdomain(name, encloser.name)
  }

  /** Answers from an existing node. `encloser` is given if the node is a wildcard. */
  #answerFromNode(node: ZoneNode, owner: Name, name: Name, encloser: Name | undefined): ZoneResult | Alias {
    const { type } = this
    const set = type === types.ANY ? this.#minimal(node) : node.rrset(type)
    if (set === undefined) {
      const alias = type === types.ANY ? undefined : node.rrset(types.CNAME)
      const target = alias !== undefined && 'data' in alias ? alias.data[0] : undefined
      if (type === types.RRSIG) return this.#signatures(node, owner, name, encloser)
      if (target?.kind !== 'host' || type === types.NSEC) return this.#nodata(name, encloser)
      if (encloser !== undefined) this.#addProof(name, encloser)
      pushSet(this.aliases, alias as Rrset, owner, this.secure)
      return { target: target.host }
    }
    if (encloser !== undefined) this.#addProof(name, encloser)
    return this.#answer(set, owner, () => this.#nodata(name, encloser))
  }

  #answer(set: NodeSet, owner: Name, absent: () => ZoneResult): ZoneResult {
    if ('data' in set) {
      const records = this.aliases
      pushSet(records, set, owner, this.secure)
      const glue = set.glue ?? noRecords
      if (this.through === undefined) return { kind: 'answer', records, glue }
      return { kind: 'answer', records, authorities: proofRecords(this.proofs), glue, through: this.through }
    }
    if (set.kind === 'unavailable') return unavailable
    const { aliases, secure } = this
    const signed = set.signed && signedRecords(set.signed, owner, secure)
    const chain = aliases.length === 0 ? undefined : aliases
    const { site, hosts, admitted } = set
    const found = { kind: 'site', site, absent, signed, hosts, admitted, aliases: chain, owner } as const
    if (this.through === undefined) return found
    return { ...found, expansion: { through: this.through, authorities: proofRecords(this.proofs) } }
  }

  /** The answer for a chain that leaves the zone, loops, or is too long. */
  #aliasAnswer(): ZoneResult {
    const authorities = proofRecords(this.proofs)
    return { kind: 'answer', records: this.aliases, authorities, glue: [], ...this.#throughOf() }
  }

  #throughOf(): { through?: Name } {
    const { through } = this
    return through === undefined ? {} : { through }
  }

  /** Step 3b: NS, required glue, and DS or the proof that there is none. */
  #delegation(cut: Cut, owner: Name): ZoneResult {
    const { zone, secure } = this
    const set = cut.rrset(types.NS)
    assert(set !== undefined && 'data' in set, 'a delegation has NS records')
    const suffix = owner.slice(owner.length - cut.name.length) as Name
    const authorities: ResourceRecord[] = []
    pushSet(authorities, set, suffix, false)
    if (secure) {
      const ds = cut.rrset(types.DS)
      if (ds !== undefined && 'data' in ds) pushSet(authorities, ds, suffix, true)
      else pushProofs(authorities, zone.denial!.nodata(cut.name, types.DS))
      pushProofs(authorities, this.proofs)
    }
    const glue = this.#glueOf(set)
    if (this.aliases.length === 0) return { kind: 'referral', authorities, glue }
    return { kind: 'answer', records: this.aliases, authorities, glue, ...this.#throughOf() }
  }

  /** Returns the addresses that this zone has for the hosts of a delegation. */
  #glueOf(set: Rrset): ResourceRecord[] {
    const { zone, apex } = this
    const glue: ResourceRecord[] = []
    for (const data of set.data) {
      if (data.kind !== 'host') continue
      const host = foldCase(data.host)
      const node = isWithin(host, zone.apex) ? zone.node(host, apex) : undefined
      for (const type of [types.A, types.AAAA]) {
        const addresses = node?.rrset(type)
        if (addresses !== undefined && 'data' in addresses) pushSet(glue, addresses, data.host, false)
      }
    }
    return glue
  }

  /** Answers from a DNAME (RFC 6672 §3.2): the record and the CNAME that it implies. */
  #applyDname(dname: Rrset, owner: Name, encloser: Name): ZoneResult | Alias {
    const records = this.aliases
    this.through ??= encloser
    const data = dname.data[0]
    // A DNAME whose target is below itself applies repeatedly but is sent once.
    if (!records.some(({ name, type }) => type === types.DNAME && foldCase(name) === encloser)) {
      pushSet(records, dname, owner.slice(owner.length - encloser.length) as Name, this.secure)
    }
    assert(data?.kind === 'raw', 'the data of a DNAME is octets, as it is never compressed')
    const to = Buffer.from(data.bytes).toString('latin1', 0, data.bytes.length - 1)
    const target = (owner.slice(0, owner.length - encloser.length) + to) as Name
    if (target.length > nameBytesMax) {
      const authorities = proofRecords(this.proofs)
      return { kind: 'answer', records, authorities, glue: [], rcode: rcodes.YXDOMAIN, through: encloser }
    }
    const alias: RecordData = { kind: 'host', host: target }
    records.push({ name: owner, type: types.CNAME, class: classes.IN, ttlS: dname.ttlS, data: alias })
    return this.type === types.CNAME ? this.#aliasAnswer() : { target }
  }

  /** The node or its wildcard exists, the type does not (RFC 2308 §2.2). */
  #nodata(name: Name, encloser: Name | undefined): ZoneResult {
    const { zone, secure } = this
    if (!secure) return this.#absence('nodata', [])
    const denial = zone.denial!
    return this.#absence(
      'nodata',
      encloser === undefined
        ? denial.nodata(name, this.type)
        : denial.wildcardNodata(name, encloser, this.type),
    )
  }

  /** Step 3c: neither the node nor a wildcard exists (RFC 2308 §2.1). */
  #nxdomain(name: Name, encloser: Name): ZoneResult {
    const { zone, secure } = this
    const absence = (): Absence =>
      this.#absence('nxdomain', secure ? zone.denial!.nxdomain(name, encloser) : [])
    if (!secure || zone.denial!.isOnline !== true) return absence()
    return {
      ...this.#absence('nxdomain', []),
      compact: zone.denial!.compact === true,
      // Signed only when the answer is sent, so that a query over the rate limit costs no signature.
      get proof() {
        return absence().proof!
      },
    }
  }

  #absence(kind: 'nodata' | 'nxdomain', sets: readonly Rrset[]): Absence {
    const { zone, apex, secure, aliases } = this
    const set = zone.soa(apex)
    const soa = soaRecord(set, apex)
    if (!secure) return aliases.length === 0 ? { kind, soa } : { kind, soa, aliases }
    const proof: ResourceRecord[] = []
    pushSignatures(proof, set, apex)
    pushProofs(proof, distinct(...this.proofs, ...sets))
    return { kind, soa, aliases, proof }
  }

  /**
   * Answers ANY with little data, because large answers to small queries help attackers. A signed zone returns one
   * RRset of the node (RFC 8482 §4.1); a generated HINFO would fail validation.
   */
  #minimal(node: ZoneNode): NodeSet | undefined {
    const { zone, apex } = this
    if (node.empty) return undefined
    if (zone.denial !== undefined) return node.sets?.[0]
    return { name: apex, type: types.HINFO, ttlS: hinfoTtlS, data: [hinfo], signatures: [] }
  }

  /** RRSIG is not an RRset: the answer has the signatures of one RRset, for the same reason as ANY. */
  #signatures(node: ZoneNode, owner: Name, name: Name, encloser: Name | undefined): ZoneResult {
    const set = node.sets?.find(candidate => candidate.signatures.length > 0)
    if (set === undefined) return this.#nodata(name, encloser)
    if (encloser !== undefined) this.#addProof(name, encloser)
    pushSignatures(this.aliases, set, owner)
    return this.#aliasAnswer()
  }

  /** Adds the proof that a wildcard applied. */
  #addProof(name: Name, encloser: Name): void {
    if (this.secure) this.proofs.push(...this.zone.denial!.wildcard(name, encloser))
  }
}

function signedRecords(
  choose: (wanted: readonly RecordData[]) => Rrset | undefined,
  owner: Name,
  secure: boolean,
): (wanted: readonly RecordData[]) => readonly ResourceRecord[] | undefined {
  return wanted => {
    const set = choose(wanted)
    if (set === undefined) return undefined
    const records: ResourceRecord[] = []
    pushSet(records, set, owner, secure)
    return records
  }
}

/** Missing information must not be cached as absence. SERVFAIL sends the resolver to another server. */
export const unavailable: ZoneResult = {
  kind: 'error',
  rcode: rcodes.SERVFAIL,
  extendedError: extendedErrors.noReachableAuthority,
}

function soaRecord({ type, ttlS, data }: Rrset, apex: Name): ResourceRecord {
  return { name: apex, type, class: classes.IN, ttlS, data: data[0]! }
}

/** The HINFO of RFC 8482 §4.2 has "RFC8482" and an empty string. */
const hinfo: RecordData = { kind: 'raw', bytes: Uint8Array.from(Buffer.from('\x07RFC8482\x00', 'latin1')) }
/** Long, because the content is constant. */
const hinfoTtlS = 3600

const noRecords: readonly ResourceRecord[] = []

function proofRecords(sets: readonly Rrset[]): readonly ResourceRecord[] {
  if (sets.length === 0) return noRecords
  const records: ResourceRecord[] = []
  pushProofs(records, distinct(...sets))
  return records
}

function pushProofs(records: ResourceRecord[], sets: readonly Rrset[]): void {
  for (const set of sets) pushSet(records, set, set.name, true)
}

function pushSet(records: ResourceRecord[], set: Rrset, name: Name, signed: boolean): void {
  const { type, ttlS } = set
  for (const data of set.data) records.push({ name, type, class: classes.IN, ttlS, data })
  if (signed) pushSignatures(records, set, name)
}

function pushSignatures(records: ResourceRecord[], { signatures: all, ttlS }: Rrset, name: Name): void {
  for (const data of all) records.push({ name, type: types.RRSIG, class: classes.IN, ttlS, data })
}
