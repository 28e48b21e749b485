// Reads the edges that an owner admits and signs their addresses in advance.
//
// The owner provides the list as a file and may state there which edges are near each other. Without that, all pairs
// and triples of a short list are signed.
//
// The zone also gets the records that the suffix has for every site: an HTTPS record (RFC 9460) if all admitted edges
// serve TLS at one port, and the content for DNSLink. The HTTPS record has no address hints: they would be correct for
// one set of addresses only, and a signature for each set would make the file half as large again. Browsers avoid the
// extra round trip by requesting the addresses at the same time.

import { isPeerKey } from '../../base/edge-list.ts'
import { Fault } from '../../base/fault.ts'
import { fileLimits, readTextFile } from '../../base/io/file.ts'
import { addressText, parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { parseJsonText } from '../../base/text/json-with-comments.ts'
import {
  type AdmittedEdge,
  addressSets,
  addressTypes,
  firstAddresses,
} from '../../resolver/dnssec/presigned-addresses.ts'
import { httpsData } from '../../resolver/selection/https-record.ts'
import { classes, types } from '../../resolver/wire/codes.ts'
import { childOf, foldCase, labelsOf, type Name, parseName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import type { RecordData } from '../../resolver/wire/rdata.ts'
import type { ResourceRecord } from '../../resolver/wire/record.ts'
import { createZone } from '../../resolver/zone/build-zone.ts'
import { linkName } from '../../resolver/zone/domain-zone.ts'
import { isEdgeRecordName, withEdgeRecords } from '../../resolver/zone/edge-records.ts'
import { siteAlpn } from '../../resolver/zone/edge-tls.ts'
import { linkSet } from '../../resolver/zone/suffix-zone.ts'

/** Short, because edges come and go. Other records keep the owner's TTL. */
export const addressTtlS = 30
const edgesMax = 2000
/** 12 + 66 + 220 sets take less than 30 kB for each type and name. */
const everySetMax = 12
const nearMax = 4

export interface AddressOptions {
  /**
   * A file: `[{ "ipv4": "192.0.2.1", "ipv6": "2001:db8::1", "httpsPort": 443, "near": [1, 2] }, …]`; `near` has
   * indices.
   */
  readonly edges?: string
  /** Names that serve the site, relative to the zone; `@` is the apex. */
  readonly hosts?: readonly string[]
  /** The file for the signed addresses. The default is `FILE.places`. */
  readonly bundle?: string
  /** Whether the site gets an HTTPS record if all edges serve TLS at one port. The default is true. */
  readonly https?: boolean
  /** CID for the DNSLink record. If omitted, the zone gets none. */
  readonly content?: string
}

export interface AdmittedAddresses {
  readonly owners: readonly Name[]
  readonly edges: readonly ListedEdge[]
  readonly sets: readonly (readonly number[])[]
  /** HTTPS record (at most one) for each owner name that has none in the file. */
  readonly https: readonly RecordData[]
  /** DNSLink record (at most one) for each owner name that has none in the file. */
  readonly link: readonly RecordData[]
}

/** Returns undefined without --edges. Faults: input/invalid, config/unreadable, config/invalid. */
export async function readAdmittedEdges(
  options: AddressOptions,
  apex: Name,
): Promise<AdmittedAddresses | undefined> {
  const { edges: file } = options
  if (file === undefined) {
    if (!options.hosts?.length && options.bundle === undefined) return undefined
    throw new Fault('input/invalid', '--site and --bundle require --edges', {
      hint: 'Use --edges to name a file with the admitted edges.',
    })
  }
  return admit(parseEdges(await readTextFile(file, fileLimits.json), file), options, apex)
}

export function admit(
  list: readonly ListedEdge[],
  { hosts = [], https = true, content }: AddressOptions,
  apex: Name,
): AdmittedAddresses {
  if (!list.some(({ ipv4, ipv6 }) => ipv4 ?? ipv6))
    throw new Fault('config/invalid', 'none of the admitted edges has an address', {
      hint: 'Name edges that are still registered in the file of --edges.',
    })
  const owners = (hosts.length === 0 ? ['@'] : hosts).map(text => ownerOf(text, apex))
  const all = Array.from({ length: list.length }, (_, i) => i)
  const isShort = list.length <= everySetMax
  const near = (edge: number): readonly number[] => list[edge]!.near ?? (isShort ? all : [])
  return {
    owners,
    edges: list,
    sets: addressSets(list.length, near, isShort ? everySetMax : nearMax),
    https: https
      ? httpsData(
          list.filter(({ ipv4, ipv6 }) => ipv4 ?? ipv6).map(({ httpsPort }) => ({ httpsPort })),
          siteAlpn,
        )
      : [],
    link: content === undefined ? [] : linkSet(content, addressTtlS).data,
  }
}

function ownerOf(text: string, apex: Name): Name {
  return text === '@'
    ? apex
    : labelsOf(foldCase(parseName(text))).reduceRight<Name>((name, label) => childOf(label, name), apex)
}

export interface ListedEdge extends AdmittedEdge {
  /** Key of the registry entry. With a key, an entry needs no address. */
  readonly key?: string
  /** The address by which the owner's file names an edge that may have moved since. */
  readonly listed?: string
  readonly httpsPort?: number
  readonly near?: readonly number[]
}

/** Throws Fault `config/invalid` with a line for each invalid entry. */
export function parseEdges(text: string, file: string): ListedEdge[] {
  let list: unknown
  try {
    list = parseJsonText(text)
  } catch (cause) {
    throw new Fault('config/invalid', `${file} is not valid JSON: ${(cause as Error).message}`, { cause })
  }
  if (!Array.isArray(list) || list.length === 0 || list.length > edgesMax) {
    throw new Fault('config/invalid', `${file} must be a list of 1 to ${edgesMax} edges`)
  }
  const wrong: string[] = []
  const edges = list.map((entry: Record<string, unknown> | null, i) => {
    const { ipv4, ipv6, httpsPort, near, key, listed } = entry ?? {}
    const four = typeof ipv4 === 'string' ? parseIpv4(ipv4) : undefined
    const six = typeof ipv6 === 'string' ? parseIpv6(ipv6) : undefined
    const isNear = near === undefined || (Array.isArray(near) && near.every(other => Number.isInteger(other)))
    const isWell =
      (ipv4 === undefined || four) && (ipv6 === undefined || six) && (four ?? six ?? key) && isNear
    if (!isWell)
      wrong.push(`${file}: edge ${i} needs a valid ipv4 or ipv6, and near must be a list of numbers`)
    const isKey = typeof key === 'string' && isPeerKey(key)
    if (key !== undefined && !isKey)
      wrong.push(`${file}: the key of edge ${i} must be 0x and 64 digits of 0-9a-f`)
    if (httpsPort !== undefined && !isPort(httpsPort))
      wrong.push(`${file}: edge ${i} has an invalid httpsPort`)
    return {
      ...(four && { ipv4: four }),
      ...(six && { ipv6: six }),
      ...(isKey && { key }),
      ...(typeof listed === 'string' && parseIpv4(listed) && { listed }),
      ...(isPort(httpsPort) && { httpsPort }),
      ...(Array.isArray(near) && { near }),
    }
  })
  if (wrong.length > 0) throw new Fault('config/invalid', wrong.slice(0, 20).join('\n'))
  return edges
}

function isPort(value: unknown): value is number {
  return Number.isInteger(value) && (value as number) > 0 && (value as number) <= 65_535
}

/**
 * Adds the records of the site to `records`. Of the addresses it adds the first ones, for servers without presigned
 * addresses.
 */
export function withAddresses(
  records: readonly ResourceRecord[],
  apex: Name,
  admitted: AdmittedAddresses,
): ResourceRecord[] {
  const { owners, edges, https, link } = admitted
  const has = (name: Name, type: number): boolean =>
    records.some(record => record.type === type && foldCase(record.name) === name)
  const own = records.filter(
    ({ name, type }) => !(owners.includes(foldCase(name)) && addressTypes.some(own => own === type)),
  )
  const recordsOf = (name: Name, type: number, values: readonly RecordData[]) =>
    values.map(data => ({ name, type, class: classes.IN, ttlS: addressTtlS, data }))
  const zone = createZone(own, apex)
  const links = owners.flatMap(owner => (owner.startsWith('\x01*') ? [] : (linkName(zone, owner) ?? [])))
  const keyed = edges.flatMap(({ key, ipv4, listed }) =>
    (key ?? ipv4) ? { key, address: ipv4 && addressText(ipv4), listed } : [],
  )
  return [
    ...(keyed.some(({ key }) => key) ? withEdgeRecords(own, apex, keyed) : own),
    ...owners.flatMap(name => [
      ...addressTypes.flatMap(type => recordsOf(name, type, firstAddresses(edges, type))),
      // An HTTPS record makes browsers insist on a certificate, which a wildcard here does not get.
      ...(has(name, types.HTTPS) || name.startsWith('\x01*') ? [] : recordsOf(name, types.HTTPS, https)),
    ]),
    ...links.flatMap(name => recordsOf(name, types.TXT, link)),
  ]
}

/** The site's records except its addresses, in a form that can be compared between versions. */
export function siteRecordsText(records: readonly ResourceRecord[], { owners }: AdmittedAddresses): string {
  const names = new Set(owners.flatMap(owner => [owner, `\x08_dnslink${owner}`]))
  return records
    .filter(({ name }) => names.has(foldCase(name)) || isEdgeRecordName(labelsOf(name)[0] ?? ''))
    .filter(({ type }) => type === types.HTTPS || type === types.TXT)
    .map(({ name, type, data }) => `${foldCase(name)} ${dataText(data, type)}`)
    .sort()
    .join('\n')
}
