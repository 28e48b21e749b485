// Aggressive use of validated denials (RFC 8198): one NSEC record covers all names between two others, so further
// missing names need no question. This also stops floods of random names from reaching the servers of a signed zone.
//
// Only NSEC is used. Its records are sorted by name, so that the one for a question is found by binary search.

import { firstIndex } from '../../base/binary-search.ts'
import { createSieve } from '../../base/sieve-cache.ts'
import { types } from '../../resolver/wire/codes.ts'
import { canonicalKey, foldCase, type Name, parentOf } from '../../resolver/wire/name.ts'
import { dataOctets } from '../../resolver/wire/rdata.ts'
import type { Rrset } from '../../resolver/zone/rrset.ts'
import { type NsecLink, nsecLink, nsecProvesMissing, nsecProvesNodata } from './nsec-proof.ts'
import { wildcardAt } from './read-zone-answer.ts'
import type { StoredAnswer } from './validated-answer-cache.ts'

interface Link extends NsecLink {
  readonly key: string
  readonly set: Rrset
  readonly bytes: number
  readonly endsAt: number
}

interface Zone {
  readonly soa: Rrset
  readonly endsAt: number
  /** In canonical order. */
  readonly links: Link[]
  /** Approximate memory of the links. */
  bytes: number
}

/** Total size. A zone that needs more than a quarter (about 4,000 typical links) is cleared. */
const bytesMax = 32 * 1024 * 1024
/** Estimated memory per set, and per record or type. */
const setBytes = 1000
const entryBytes = 100

export class DenialCache {
  readonly #zones = createSieve<Zone>({ bytesMax, bytesOf: zone => zone.bytes + bytesOf(zone.soa) })

  /** `authorities` are the validated SOA and NSEC sets of one zone. */
  add(authorities: readonly Rrset[], endsAt: number): void {
    const soa = authorities.find(({ type }) => type === types.SOA)
    const sets = authorities.filter(({ type }) => type === types.NSEC)
    if (soa === undefined || sets.length === 0) return
    const apex = foldCase(soa.name)
    const zone = { links: [], bytes: 0, ...this.#zones.get(apex), soa, endsAt }
    for (const set of sets) insert(zone, set)
    this.#zones.set(apex, zone)
  }

  /** Returns a negative answer for `name` (lower case) if earlier proofs allow one. */
  find(name: Name, type: number, now: number): StoredAnswer | undefined {
    if (type === types.ANY) return undefined
    for (let apex = name; ; apex = parentOf(apex)) {
      const zone = this.#zones.get(apex)
      // The parent of a delegation answers for its DS.
      if (zone !== undefined && !(type === types.DS && apex === name))
        return zone.endsAt > now ? deny(zone, apex, name, type, now) : undefined
      if (apex === '') return undefined
    }
  }

  clear(): void {
    this.#zones.shrink(0)
  }
}

function bytesOf({ data, signatures }: Rrset): number {
  return [...data, ...signatures].reduce((sum, one) => sum + entryBytes + dataOctets(one).length, setBytes)
}

/** The index of the last link whose key is not after `key`; -1 if all are. */
function indexOf(links: readonly Link[], key: string): number {
  return firstIndex(links.length, at => links[at]!.key > key) - 1
}

function insert(zone: Zone, set: Rrset): void {
  const { links, endsAt } = zone
  const link = nsecLink(set)
  // Zones that are signed while answering deny one name at a time, which helps no other question (RFC 9824 §3).
  if (link.next === `\x01\0${link.owner}`) return
  const key = canonicalKey(link.owner)
  const at = indexOf(links, key)
  const entry = { ...link, key, set, endsAt, bytes: bytesOf(set) + entryBytes * link.types.size }
  const [replaced] = links[at]?.key === key ? links.splice(at, 1, entry) : links.splice(at + 1, 0, entry)
  zone.bytes += entry.bytes - (replaced?.bytes ?? 0)
}

function deny(zone: Zone, apex: Name, name: Name, type: number, now: number): StoredAnswer | undefined {
  const linkFor = (wanted: Name): Link | undefined => {
    const link = zone.links[indexOf(zone.links, canonicalKey(wanted))]
    return link !== undefined && link.endsAt > now ? link : undefined
  }
  const own = linkFor(name)
  if (own === undefined) return undefined
  const answer = (kind: 'nxdomain' | 'nodata', links: readonly Link[]): StoredAnswer => ({
    kind,
    sets: [],
    zone: apex,
    security: 'secure',
    source: 'an earlier proof',
    storedAt: now,
    authorities: [zone.soa, ...new Set(links.map(({ set }) => set))],
    endsAt: Math.min(zone.endsAt, ...links.map(({ endsAt }) => endsAt)),
  })
  if (own.owner === name)
    return nsecProvesNodata([own], name, type, apex) ? answer('nodata', [own]) : undefined
  for (let above = parentOf(name); ; above = parentOf(above)) {
    const wildcard = wildcardAt(above)
    const other = wildcard && linkFor(wildcard)
    if (other !== undefined && nsecProvesMissing([own, other], name, apex))
      return answer('nxdomain', [own, other])
    if (above === apex || above === '') return undefined
  }
}
