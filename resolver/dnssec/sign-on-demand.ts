// A zone with a complete NSEC chain whose sets are signed when they are first asked for, and again before their
// signatures expire. Only the DNSKEY set comes signed, because the key-signing key is elsewhere.
//
// Unlike online-signed-zone.ts, it makes no signature for a random name, and it can be transferred to secondaries.

import { types } from '../wire/codes.ts'
import { foldCase, type Name, readName } from '../wire/name.ts'
import { dataOctets, type RecordData } from '../wire/rdata.ts'
import { Reader } from '../wire/reader.ts'
import type { Denial } from '../zone/denial-proofs.ts'
import type { Rrset } from '../zone/rrset.ts'
import type { Cut, NodeSet, Zone, ZoneNode } from '../zone/zone.ts'
import { nsecSet } from './nsec.ts'
import { negativeTtlS, type OnlineSigner } from './online-signer.ts'

export interface DemandSigning {
  readonly signer: OnlineSigner
  readonly nowS: () => number
  /** TTL of a site's edge addresses. */
  readonly addressTtlS: number
}

/** `zone` has the NSEC chain that `denial` reads. */
export function signOnDemand(zone: Zone, denial: Denial, signing: DemandSigning): Zone {
  const { apex } = zone
  const sign = (set: Rrset): Rrset =>
    set.signatures.length > 0 ? set : signing.signer.sign(set, signing.nowS())
  const nodeOf = (name: Name): SignedNode | undefined => {
    const node = zone.node(name, apex)
    return node && new SignedNode(name, node, sign, signing.addressTtlS)
  }
  /** A site has AAAA records in the chain although none of its own edges may have such an address. */
  const signWithout = (type: number | undefined, link: Rrset) => {
    const present = type === types.AAAA ? zone.node(link.name, apex)?.sets?.map(set => set.type) : undefined
    if (!present?.includes(types.AAAA) || present.includes(types.NS) !== (link.name === apex))
      return sign(link)
    const next = readName(new Reader(dataOctets(link.data[0]!)))
    const others = present.filter(other => other !== types.AAAA && other !== types.NSEC)
    return sign(nsecSet(link.name, next, others, link.ttlS))
  }
  return {
    apex,
    node: nodeOf,
    soa() {
      // The signature must have the TTL of the record in the zone, although a denial sends a lower one.
      const soa = nodeOf(apex)!.rrset(types.SOA) as Rrset
      return { ...soa, ttlS: negativeTtlS(soa) }
    },
    denial: {
      nodata: (name, type) =>
        denial.nodata(name, type).map(link => signWithout(link.name === name ? type : undefined, link)),
      nxdomain: (name, encloser) => denial.nxdomain(name, encloser).map(sign),
      wildcard: (name, encloser) => denial.wildcard(name, encloser).map(sign),
      wildcardNodata: (name, encloser, type) =>
        denial
          .wildcardNodata(name, encloser, type)
          .map((link, i) => signWithout(i === 0 ? type : undefined, link)),
    },
    *sets() {
      for (const set of zone.sets?.() ?? []) yield nodeOf(foldCase(set.name))!.signed(set)
    },
  }
}

class SignedNode implements Cut {
  readonly name: Name
  readonly empty: boolean
  readonly cut: SignedNode | undefined
  readonly #node: ZoneNode
  readonly #sign: (set: Rrset) => Rrset
  readonly #addressTtlS: number

  constructor(name: Name, node: ZoneNode, sign: (set: Rrset) => Rrset, addressTtlS: number) {
    const { cut } = node
    this.name = name
    this.empty = node.empty
    this.cut = cut && (cut.name === name ? this : new SignedNode(cut.name, cut, sign, addressTtlS))
    this.#node = node
    this.#sign = sign
    this.#addressTtlS = addressTtlS
  }

  rrset(type: number): NodeSet | undefined {
    const set = this.#node.rrset(type)
    if (set === undefined || 'data' in set) return set && this.signed(set)
    if (set.kind === 'unavailable') return set
    const ttlS = set.hosts?.ttlS ?? this.#addressTtlS
    const signed = (data: readonly RecordData[]): Rrset | undefined => {
      if (data.length === 0) return undefined
      // The same addresses in another order have the same signature.
      const sorted = data.toSorted((a, b) => Buffer.compare(dataOctets(a), dataOctets(b)))
      return { ...this.#sign({ name: this.name, type, ttlS, data: sorted, signatures: [] }), data }
    }
    return { ...set, signed }
  }

  get sets(): readonly Rrset[] {
    return (this.#node.sets ?? []).map(set => this.signed(set))
  }

  /** At a delegation, only DS and NSEC belong to this zone (RFC 4035 §2.2). */
  signed(set: Rrset): Rrset {
    const isOurs =
      this.cut === undefined || (this.cut === this && [types.DS, types.NSEC].some(own => own === set.type))
    return isOurs ? this.#sign(set.name === this.name ? set : { ...set, name: this.name }) : set
  }
}
