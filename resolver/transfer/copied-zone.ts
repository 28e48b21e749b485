// The zone that a partner answers from: the owner's records, with its own addresses for the sites that it serves.

import { Fault } from '../../base/fault.ts'
import { parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import type { Work } from '../../base/work-in-steps.ts'
import { dataOf } from '../dnssec/canonical-form.ts'
import { recordsOf } from '../dnssec/rrsig.ts'
import { spansOf } from '../dnssec/validate-zone.ts'
import { classes, types } from '../wire/codes.ts'
import { foldCase, isWithin, type Name, nameText, parentOf, parseName } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { challengeLabel, challengePlaceholder } from '../zone/acme-challenges.ts'
import { openZone, type PackedZone } from '../zone/binary-zone.ts'
import { packZone } from '../zone/build-zone.ts'
import type { Rrset } from '../zone/rrset.ts'
import { encloserOf, type Zone, type ZoneNode } from '../zone/zone.ts'

/** The records of a copy, as lines of `copiedLines`. */
export interface CopiedRecords {
  readonly records: readonly string[]
  /** The records of each site's hosts, with the partner's addresses. */
  readonly sites: readonly {
    readonly name: string
    readonly hosts: readonly string[]
    readonly records: readonly string[]
  }[]
}

/** A copy in binary form. Choosing the sites for which the partner names itself needs no further packing. */
export interface PackedCopy {
  /** The zone with the owner's addresses. */
  readonly whole: PackedZone
  /** The hosts of all sites with the partner's addresses, and the apex. */
  readonly variants: PackedZone
  /** By site, its hosts in `variants`. */
  readonly hosts: ReadonlyMap<string, readonly Name[]>
  /** When its signatures are valid. */
  readonly spans: ReturnType<typeof spansOf>
}

export interface CopySource extends Pick<PackedCopy, 'whole' | 'variants'> {
  readonly kind: 'copy'
  /** The hosts that are answered from `variants`. */
  readonly named: readonly Name[]
  /** Whether the owner's name servers are down. */
  readonly isAlone: boolean
}

/** A zone is packed in one step. Its time grows with the names, and with the square of the types at one name. */
const namesMax = 100_000
const typesMax = 128
const linePattern = /^(\S{1,1024}) (\d{1,10}) (\d{1,5}) ([A-Za-z0-9+/=]*)$/
const challengePrefix = String.fromCharCode(challengeLabel.length) + challengeLabel
const placeholderOctets = Buffer.from(dataOctets(challengePlaceholder))
const unknown: ZoneNode = { empty: false, rrset: () => ({ kind: 'unavailable' }) }

export function copiedLines(set: Rrset): string[] {
  return recordsOf(set, classes.IN).map(
    ({ name, ttlS, type, data }) =>
      `${nameText(name)} ${ttlS} ${type} ${Buffer.from(dataOctets(data)).toString('base64')}`,
  )
}

/** Throws a Fault for a line that is no record of a zone. */
export function copiedRecord(line: string): ResourceRecord {
  const [, name, ttl, code, base64 = ''] = linePattern.exec(line) ?? []
  const type = Number(code)
  const octets = Buffer.from(base64, 'base64')
  // RFC 6895 §3.1: the types from 128 to 255 occur only in messages.
  const isData = type > 0 && type <= 0xffff && type !== types.OPT && (type < 128 || type > 255)
  if (name === undefined || !isData || octets.length > 0xffff || Number(ttl) >= 2 ** 31)
    throw new Fault('bytes/malformed', 'the copy of the zone has an invalid record')
  return { name: parseName(name), type, class: classes.IN, ttlS: Number(ttl), data: dataOf(type, octets) }
}

/** Throws a Fault for an invalid copy. */
export function* packCopy(copy: CopiedRecords & { readonly name: string }): Work<PackedCopy> {
  const apex = parseName(copy.name)
  const read = createReader(apex)
  const records = yield* read(copy.records)
  const variants: ResourceRecord[][] = []
  const hosts = new Map<string, Name[]>()
  for (const site of copy.sites) {
    const own = yield* read(site.records)
    const names = new Set(own.map(({ name }) => foldCase(name)))
    hosts.set(
      site.name,
      site.hosts.map(host => parseName(host)).filter(name => names.has(name)),
    )
    variants.push(own)
    yield
  }
  const isApex = ({ name }: ResourceRecord): boolean => foldCase(name) === apex
  if (!variants.some(own => own.some(isApex))) variants.push(records.filter(isApex))
  const spans = spansOf(records)
  yield
  const whole = packZone(records, apex)
  yield
  return { whole, variants: packZone(variants.flat(), apex), hosts, spans }
}

/**
 * Takes the records of a site that name a partner, and returns them with its present addresses. Returns none if they
 * are signed for another address.
 */
export function withAddresses(lines: readonly string[], ipv4: string, ipv6: string): readonly string[] {
  const base64 = (octets: Uint8Array | undefined) => octets && Buffer.from(octets).toString('base64')
  const present = new Map<number, string | undefined>([
    [types.A, base64(parseIpv4(ipv4))],
    [types.AAAA, base64(parseIpv6(ipv6))],
    // Its address hints are outdated too.
    [types.HTTPS, undefined],
  ])
  const records = lines.map(line => line.split(' '))
  if (records.every(([, , type, data]) => Number(type) !== types.A || data === present.get(types.A)))
    return lines
  if (records.some(([, , type]) => Number(type) === types.RRSIG)) return []
  return records.flatMap(([name, ttl, type, before]) => {
    const data = present.has(Number(type)) ? present.get(Number(type)) : before
    return data === undefined ? [] : `${name} ${ttl} ${type} ${data}`
  })
}

/** All calls of the result count towards the same limits. */
function createReader(apex: Name): (lines: readonly string[]) => Work<ResourceRecord[]> {
  const names = new Set([apex])
  const usedTypes = new Set<number>()
  return function* (lines) {
    const records: ResourceRecord[] = []
    for (const line of lines) {
      const record = copiedRecord(line)
      let name = foldCase(record.name)
      for (; isWithin(name, apex) && !names.has(name); name = parentOf(name)) names.add(name)
      if (names.size > namesMax || usedTypes.add(record.type).size > typesMax)
        throw new Fault('bytes/too-large', `it has more than ${namesMax} names or ${typesMax} record types`)
      records.push(record)
      yield
    }
    return records
  }
}

/** `sites` are those for which the partner names itself. */
export function copySource(copy: PackedCopy, sites: readonly string[], isAlone: boolean): CopySource {
  const named = sites.flatMap(site => copy.hosts.get(site) ?? [])
  return { kind: 'copy', whole: copy.whole, variants: copy.variants, named, isAlone }
}

export function openCopy(source: CopySource): Zone {
  const whole = openZone(source.whole)
  const variants = openZone(source.variants)
  const named = new Set(source.named)
  const zoneOf = (name: Name): Zone => (named.has(name) ? variants : whole)
  const { denial } = whole
  return {
    apex: whole.apex,
    // The two versions of a host may have different types, and so different NSEC records.
    denial: denial && {
      ...denial,
      nodata: (name, type) => (zoneOf(name).denial ?? denial).nodata(name, type),
    },
    soa: apex => whole.soa(apex),
    node(name, apex) {
      const node = zoneOf(name).node(name, apex)
      if (source.isAlone || !name.startsWith(challengePrefix)) return node
      // Only the owner knows the DNS-01 challenges of its edges, so SERVFAIL sends an authority there. Clients such
      // as lego store theirs as records, and wait until every name server has them.
      const { cut } = node ?? encloserOf(whole, name, apex).node
      return hasStoredChallenge(node) || cut !== undefined ? node : unknown
    },
  }
}

function hasStoredChallenge(node: ZoneNode | undefined): boolean {
  const set = node?.rrset(types.TXT) ?? node?.rrset(types.CNAME)
  if (set === undefined || !('data' in set)) return false
  return set.data.some(data => !placeholderOctets.equals(dataOctets(data)))
}
