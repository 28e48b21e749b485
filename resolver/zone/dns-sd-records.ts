// Records of the services below a site (DNS-SD, RFC 6763), such as those of `lab` below `mysite.inxt`:
//
//   b, db, lb._dns-sd._udp.lab                PTR  the domain itself, where browsing begins (RFC 8766 §5.2.1)
//   _services._dns-sd._udp.lab                PTR  the types
//   _http._tcp.lab                            PTR  the instances; _printer._sub._http._tcp.lab those of a subtype
//   <name>._http._tcp.lab                     SRV, TXT
//   <name>.lab                                A, AAAA of all machines with the service, the nearest first
//   <name>-<id>.lab                           A, AAAA of one machine, if several have the name
//
// Names of instances are any UTF-8 text. Their hosts have names that browsers can ask for: "Büro 2" is xn--bro-2-kva.

import { unlessFault } from '../../base/fault.ts'
import { types } from '../wire/codes.ts'
import { asciiName, childOf, foldCase, labelsOf, type Name, nameBytesMax, parentOf } from '../wire/name.ts'
import { dataOctets, type RecordData } from '../wire/rdata.ts'
import { octets16 } from '../wire/writer.ts'
import type { EdgeAddress } from './edge-name-servers.ts'
import type { Rrset } from './rrset.ts'
import { addressData, emptyNode } from './suffix-zone.ts'
import type { HostChoice, NodeSet, ZoneNode } from './zone.ts'

export interface ServiceInstance {
  /** Hexadecimal id that distinguishes machines with the same name. */
  readonly id: string
  /** Labels between the service and the site, left to right; empty for the site itself. */
  readonly labels: readonly string[]
  /** Service type, such as `_http._tcp`. */
  readonly type: string
  readonly name: string
  readonly subtypes: readonly string[]
  /** Lower values come first (RFC 2782). */
  readonly priority: number
  readonly weight: number
  readonly port: number
  readonly text: readonly Uint8Array[]
  readonly addresses: readonly EdgeAddress[]
}

export interface ServiceNodes {
  /** `name` must be in lower case. */
  node(name: Name): ZoneNode | undefined
}

/** RFC 8766 §5.5.1 allows 10 s. */
const ttlS = 5
/** A set must fit into a message of 64 KiB. The nearest instances come first. */
const dataBytesMax = 48 * 1024
const labelMax = 63
const registrarType = '_dnssd-srp._tcp'
const none: readonly RecordData[] = []

/**
 * `site` is the name of the site in lower case. `instances` are in the order of answers; `nearest` orders those of one
 * name for a client.
 */
export function createServiceNodes(
  site: Name,
  instances: readonly ServiceInstance[],
  nearest: (
    instances: readonly ServiceInstance[],
    ...client: Parameters<HostChoice['near']>
  ) => EdgeAddress[],
): ServiceNodes {
  const table = new Map<Name, Map<number, NodeSet>>()
  const put = (name: Name, type: number, set: NodeSet): void => {
    const owner = foldCase(name)
    table.set(owner, (table.get(owner) ?? new Map()).set(type, set))
  }
  const pointers = new Map<Name, Map<Name, Name>>()
  const point = (from: Name, to: Name): void => {
    const targets = pointers.getOrInsert(foldCase(from), new Map())
    if (!targets.has(foldCase(to))) targets.set(foldCase(to), to)
  }
  const fitting = instances.filter(instance => isShort(instance, site))
  const domains = Map.groupBy(fitting, ({ labels }) => under(labels, site))
  for (const [domain, own] of domains) {
    for (const way of ['b', 'db', 'lb']) {
      point(under([way, '_dns-sd', '_udp'], domain), domain)
      if (domain !== site) point(under([way, '_dns-sd', '_udp'], site), domain)
    }
    const hosts = hostsOf(domain, own, nearest, put)
    for (const instance of own) {
      const type = under(instance.type.split('.'), domain)
      const name = childOf(latin1(instance.name), type)
      point(under(['_services', '_dns-sd', '_udp'], domain), type)
      point(type, name)
      for (const subtype of instance.subtypes) point(under([latin1(subtype), '_sub'], type), name)
    }
    for (const same of Map.groupBy(own, instanceName).values()) {
      const name = childOf(latin1(same[0]!.name), under(same[0]!.type.split('.'), domain))
      const servers = same.map(instance => serverData(instance, hosts.get(instance)!))
      put(name, types.SRV, setOf(name, types.SRV, firstOf(servers)))
      // Devices look for the registrar without a name (RFC 9665 §3.1.1).
      if (same[0]!.type === registrarType)
        put(parentOf(name), types.SRV, setOf(parentOf(name), types.SRV, firstOf(servers)))
      put(name, types.TXT, setOf(name, types.TXT, [{ kind: 'text', strings: same[0]!.text }]))
    }
  }
  for (const [owner, targets] of pointers)
    put(
      owner,
      types.PTR,
      setOf(owner, types.PTR, firstOf([...targets.values()].map(host => ({ kind: 'host', host })))),
    )
  const nodes = new Map([...table].map(([name, sets]) => [name, nodeOf(sets)]))
  for (const name of table.keys()) {
    for (let above = parentOf(name); above !== site && above.length > site.length; above = parentOf(above))
      if (!nodes.has(above)) nodes.set(above, emptyNode)
  }
  const isDomain = (name: Name): boolean => domains.has(name)
  return { node: name => nodes.get(name) ?? (isType(name, isDomain) ? emptyNode : undefined) }
}

/** An instance with a name of more than 255 octets is left out, and others are not affected. */
function isShort({ labels, type, name, subtypes }: ServiceInstance, site: Name): boolean {
  const domainBytes = site.length + labels.reduce((sum, { length }) => sum + 1 + length, 0)
  const longest = Math.max(
    latin1(name).length,
    ...subtypes.map(({ length }) => length + '._sub'.length),
    labelMax,
  )
  return domainBytes + type.length + 2 + longest <= nameBytesMax
}

/** Types without a service have no data, but exist: a device may announce one at any time (RFC 8766 §5.6). */
function isType(name: Name, isDomain: (name: Name) => boolean): boolean {
  const [first = '', second = ''] = labelsOf(name)
  const isProtocol = (label: string): boolean => label === '_tcp' || label === '_udp'
  if (isProtocol(first)) return isDomain(parentOf(name))
  return first.startsWith('_') && isProtocol(second) && isDomain(parentOf(parentOf(name)))
}

function nodeOf(sets: ReadonlyMap<number, NodeSet>): ZoneNode {
  const whole = [...sets.values()].filter((set): set is Rrset => 'data' in set)
  return {
    empty: false,
    rrset: type => sets.get(type),
    ...(whole.length === sets.size && { sets: whole }),
  }
}

function setOf(name: Name, type: number, data: readonly RecordData[]): Rrset {
  return { name, type, ttlS, data, signatures: none }
}

function under(labels: readonly string[], domain: Name): Name {
  return labels.reduceRight<Name>((name, label) => childOf(label, name), domain)
}

/** Returns one character for each octet, as in `Name`. */
function latin1(text: string): string {
  return Buffer.from(text, 'utf8').toString('latin1')
}

function instanceName({ type, name }: ServiceInstance): string {
  return `${type} ${foldCase(latin1(name) as Name)}`
}

function serverData({ priority, weight, port }: ServiceInstance, host: Name): RecordData {
  const numbers = [priority, weight, port].flatMap(number => [...octets16(number)])
  return { kind: 'raw', bytes: Uint8Array.from([...numbers, ...Buffer.from(`${host}\0`, 'latin1')]) }
}

/** Returns the first items of `data`. Names in PTR records are compressed, all but the first label. */
function firstOf(data: readonly RecordData[]): RecordData[] {
  let size = 0
  const sizeOf = (one: RecordData): number =>
    one.kind === 'host' ? one.host.charCodeAt(0) : dataOctets(one).length
  return data.filter(one => (size += 16 + sizeOf(one)) <= dataBytesMax)
}

/** The first label of the host of a service that is called `name`; undefined if no host can have it. */
export function hostLabelOf(name: string): string | undefined {
  const words = name
    .normalize('NFC')
    .toLowerCase()
    .trim()
    .replace(/[\s._]+/g, '-')
  const label = unlessFault(() => asciiName(words)) ?? ''
  return /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(label) ? label : undefined
}

/** Adds the addresses of `instances`, and returns the name of each one's machine. */
function hostsOf(
  domain: Name,
  instances: readonly ServiceInstance[],
  nearest: Parameters<typeof createServiceNodes>[2],
  put: (name: Name, type: number, set: NodeSet) => void,
): Map<ServiceInstance, Name> {
  const hosts = new Map<ServiceInstance, Name>()
  const machineOf = ({ addresses }: ServiceInstance): string => JSON.stringify(addresses)
  for (const [label, own] of Map.groupBy(instances, ({ name }) => hostLabelOf(name) ?? '')) {
    const machines = Map.groupBy(own, machineOf)
    const isShared = label === '' || machines.size > 1
    if (label !== '' && isShared) {
      const choice: HostChoice = { ttlS, near: (...client) => nearest(own, ...client) }
      const set: NodeSet = { kind: 'site', site: nameKey(label, domain), hosts: choice }
      for (const type of familiesOf(own)) put(childOf(label, domain), type, set)
    }
    for (const machine of machines.values()) {
      const id = machine[0]!.id.slice(0, 8)
      const host = childOf(isShared ? `${label.slice(0, 50) || 'host'}-${id}` : label, domain)
      for (const type of familiesOf(machine))
        put(host, type, setOf(host, type, addressData(machine[0]!.addresses, type)))
      for (const instance of machine) hosts.set(instance, host)
    }
  }
  return hosts
}

function nameKey(label: string, domain: Name): string {
  return `${label}.${labelsOf(domain).join('.')}`
}

function familiesOf(instances: readonly ServiceInstance[]): number[] {
  const addresses = instances.flatMap(instance => instance.addresses)
  return [types.A, types.AAAA].filter(type => addressData(addresses, type).length > 0)
}
