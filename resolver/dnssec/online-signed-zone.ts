// Wraps a zone so that an online signer signs its answers.
//
// The zone lookup requests sets with signatures and proofs of non-existence; both are made on request. A name that
// does not exist is denied by one record that lists only NXNAME (RFC 9824), or by two records that cover the name
// and its wildcard (RFC 4470). An answer from a wildcard is signed under the wildcard's name, with such a record as
// proof that no closer name exists. Signing it under the queried name would cost a signature for each random name.

import { assert } from '../../base/fault.ts'
import { types } from '../wire/codes.ts'
import {
  ancestorOf,
  childOf,
  foldCase,
  labelCount,
  labelsOf,
  type Name,
  nameBytesMax,
  parentOf,
  rootName,
} from '../wire/name.ts'
import { dataOctets, type RecordData } from '../wire/rdata.ts'
import { type Denial, wildcardOf } from '../zone/denial-proofs.ts'
import type { Rrset } from '../zone/rrset.ts'
import type { Cut, NodeSet, Zone, ZoneNode } from '../zone/zone.ts'
import { nameBeyond, type OnlineSigner } from './online-signer.ts'

export interface OnlineZoneOptions {
  /**
   * `compact` denies a name by one NSEC (RFC 9824). `covering` uses two that cover the name and the wildcard (RFC
   * 4470), which keeps NXDOMAIN.
   */
  readonly denial: 'compact' | 'covering'
  readonly signer: OnlineSigner
  /** Signer of `keySets`. The same as `signer` for a combined signing key. */
  readonly keySigner: OnlineSigner
  /** Unsigned sets for the apex: DNSKEY, plus CDS and CDNSKEY if the parent reads them. */
  readonly keySets: readonly Rrset[]
  readonly nowS: () => number
  /** Supplies edge addresses for a zone with sites. */
  readonly site?: SiteAnswers
}

export interface SiteAnswers {
  readonly ttlS: number
  /** Returns which of A, AAAA and HTTPS at least one edge has now. The others are denied. */
  types(): readonly number[]
}

/** Types that a generated node may have. A node built from records lists its own. */
const probed = [types.A, types.NS, types.SOA, types.CNAME, types.TXT, types.AAAA, types.HTTPS, types.CAA]

/** `zone` must not be signed. `options` are read for each answer, so keys may change. */
export function signOnline(zone: Zone, options: OnlineZoneOptions): Zone {
  assert(zone.denial === undefined, 'a zone that is signed already cannot be signed online')
  // Zones create a node for each question, so wrapped nodes cannot be cached.
  const wrap = (node: ZoneNode, name: Name): OnlineNode => {
    const { cut } = node
    const own = new OnlineNode(name, node, options, zone)
    if (cut !== undefined) own.cut = cut.name === name ? own : wrap(cut, cut.name)
    return own
  }
  // Signatures cover names in lower case, whatever the spelling in the question.
  const nodeOf = (name: Name): OnlineNode | undefined => {
    const node = zone.node(name, zone.apex)
    return node && wrap(node, name)
  }
  return {
    apex: zone.apex,
    node: nodeOf,
    soa: () => options.signer.sign(zone.soa(zone.apex), options.nowS()),
    denial: denialOf(zone, name => nodeOf(name)?.present ?? [], options),
  }
}

type SiteSet = Extract<NodeSet, { kind: 'site' }>

class OnlineNode implements Cut {
  readonly name: Name
  cut: OnlineNode | undefined = undefined
  private readonly node: ZoneNode
  private readonly options: OnlineZoneOptions
  private readonly zone: Zone

  constructor(name: Name, node: ZoneNode, options: OnlineZoneOptions, zone: Zone) {
    this.name = name
    this.node = node
    this.options = options
    this.zone = zone
  }

  private get keySets(): readonly Rrset[] {
    return this.name === this.zone.apex ? this.options.keySets : []
  }

  get empty(): boolean {
    return this.node.empty && this.keySets.length === 0
  }

  rrset(type: number): NodeSet | undefined {
    const { signer, keySigner, nowS } = this.options
    const keys = this.keySets.find(set => set.type === type)
    if (keys !== undefined) return keySigner.sign(keys, nowS())
    // Every denial lists NSEC among the types of its name, so a query for this type must get one.
    if (type === types.NSEC && this.cut === undefined)
      return signer.deny(
        { name: this.name, present: this.present, ttlS: this.zone.soa(this.zone.apex).ttlS },
        nowS(),
      )
    const set = this.node.rrset(type)
    if (set === undefined || !this.isOurs(type)) return set
    if ('data' in set) return signer.sign(this.owned(set), nowS())
    return set.kind === 'site' ? this.signedSite(set, type) : set
  }

  /** Adds the owner name, which a generated set lacks and signing needs. */
  private owned(set: Rrset): Rrset {
    return set.name === rootName && this.name !== rootName ? { ...set, name: this.name } : set
  }

  /** The addresses of a site's edges are signed once for each combination, in any order. */
  private signedSite(set: SiteSet, type: number): NodeSet | undefined {
    const { site, signer, nowS } = this.options
    if (site === undefined || set.signed !== undefined) return set
    if (set.hosts === undefined && !site.types().includes(type)) return undefined
    const signed = (data: readonly RecordData[]): Rrset | undefined => {
      if (data.length === 0) return undefined
      const sorted = data.toSorted((a, b) => Buffer.compare(dataOctets(a), dataOctets(b)))
      const bare = { name: this.name, type, ttlS: set.hosts?.ttlS ?? site.ttlS, data: sorted, signatures: [] }
      return { ...signer.sign(bare, nowS()), data }
    }
    return { ...set, signed }
  }

  get sets(): readonly Rrset[] {
    const own = this.present.map(type => this.rrset(type))
    const fixed = own.filter((set): set is Rrset => set !== undefined && 'data' in set)
    if (fixed.length > 0 || this.cut !== undefined) return fixed
    // ANY needs an answer also at a host whose only records are chosen for each query.
    return (this.node.sets ?? []).map(set => this.options.signer.sign(this.owned(set), this.options.nowS()))
  }

  /** At a delegation, only the DS belongs to this zone. */
  private isOurs(type: number): boolean {
    return this.cut === undefined || (this.cut === this && type === types.DS)
  }

  /** Returns what an NSEC at this name lists, without RRSIG and NSEC. */
  get present(): readonly number[] {
    const own = this.node.sets?.map(({ type }) => type) ?? probed.filter(type => this.has(type))
    const seen = this.cut === undefined ? own : own.filter(type => type === types.NS || type === types.DS)
    return [...seen, ...this.keySets.map(({ type }) => type)]
  }

  private has(type: number): boolean {
    const set = this.node.rrset(type)
    if (set === undefined || 'data' in set || set.kind === 'unavailable') return set !== undefined
    return this.signedSite(set, type) !== undefined
  }
}

function denialOf(
  zone: Zone,
  presentAt: (name: Name) => readonly number[],
  options: OnlineZoneOptions,
): Denial {
  const { denial, nowS } = options
  const ttlS = (): number => zone.soa(zone.apex).ttlS
  const deny = (name: Name, present: readonly number[] | 'none', isMissing: boolean): Rrset =>
    options.signer.deny({ name, present, ttlS: ttlS(), isMissing }, nowS())
  const presentWithout = (name: Name, type: number | undefined): number[] =>
    presentAt(name).filter(other => other !== type)
  /**
   * Denies `name` and everything below it. A validator derives the closest encloser from the common part of both
   * ends.
   */
  const cover = (name: Name): Rrset => {
    const before = nameBefore(name)
    const range = { name: before, next: nameBeyond(name), present: presentAt(before) }
    return options.signer.deny({ ...range, ttlS: ttlS(), isMissing: true }, nowS())
  }
  const nearer = (name: Name, encloser: Name): Name => ancestorOf(name, labelCount(encloser) + 1)
  return {
    compact: denial === 'compact',
    isOnline: true,
    nodata: (name, type) => {
      // A site may have edges, but none of the chosen ones has the type.
      const present = presentWithout(name, type)
      // The zone is not authoritative for names below a delegation (RFC 9824 §3.4).
      if (!present.includes(types.NS) || name === zone.apex) return [deny(name, present, false)]
      return [options.signer.deny({ name, next: nameBeyond(name), present, ttlS: ttlS() }, nowS())]
    },
    nxdomain: (name, encloser) => {
      if (denial === 'compact') return [deny(name, 'none', true)]
      return [cover(nearer(name, encloser)), cover(wildcardOf(encloser))]
    },
    wildcardNodata: (name, encloser, type) => {
      const present = presentWithout(wildcardOf(encloser), type)
      if (denial === 'compact') return [deny(name, present, true)]
      return [deny(wildcardOf(encloser), present, false), cover(nearer(name, encloser))]
    },
    wildcard: (name, encloser) => [cover(nearer(name, encloser))],
  }
}

const labelBytesMax = 63

/**
 * A name just before `name` in canonical order, so that no existing name can lie between: the preceding label,
 * padded with the highest octet (RFC 4471 §3.1). Returns the parent if the label is a single zero octet.
 */
export function nameBefore(name: Name): Name {
  const parent = parentOf(name)
  const label = labelsOf(foldCase(name))[0]!
  const last = label.charCodeAt(label.length - 1)
  const head = label.slice(0, -1)
  if (last === 0) return head === '' ? parent : lastNameWithin(childOf(head, parent))
  // Upper case letters are skipped, as in `nameAfter`.
  const start = head + String.fromCharCode(last === 0x5b ? 0x40 : last - 1)
  const room = Math.min(labelBytesMax, nameBytesMax - 1 - parent.length)
  return start.length < room
    ? childOf(start.padEnd(room, '\xff'), parent)
    : lastNameWithin(childOf(start, parent))
}

/** `name` may exist, and a range that begins there would deny the names below it. */
function lastNameWithin(name: Name): Name {
  const room = Math.min(labelBytesMax, nameBytesMax - 1 - name.length)
  return room > 0 ? childOf('\xff'.repeat(room), name) : name
}
