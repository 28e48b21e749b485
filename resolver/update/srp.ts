// The Service Registration Protocol (RFC 9665): reads a DNS UPDATE in which a device registers its services.
//
// The update describes one host with its key and addresses, and any number of instances on it. SIG(0) signs the whole
// message with that key (RFC 2931), so the device needs no account. The caller decides who may use a name. Updates of
// other forms are refused.

import { verify } from 'node:crypto'
import { concatBytes, toHex } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { addressText } from '../../base/ip-address.ts'
import { algorithms, parsePublicKey } from '../dnssec/algorithms.ts'
import { classes, rcodes, types } from '../wire/codes.ts'
import { ednsOf } from '../wire/edns.ts'
import { decodeMessage, type Message } from '../wire/message.ts'
import { foldCase, isWithin, labelsOf, type Name, parentOf } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'

export interface SrpService {
  /** In UTF-8. */
  readonly name: string
  /** Service type, such as `_http._tcp`. */
  readonly type: string
  readonly subtypes: readonly string[]
  readonly port: number
  readonly text: readonly Uint8Array[]
}

export interface SrpUpdate {
  /** In lower case, like all names here. */
  readonly zone: Name
  readonly host: Name
  /** The device's key in hexadecimal. */
  readonly key: string
  /** Empty for a device that deregisters. */
  readonly addresses: readonly string[]
  readonly services: readonly SrpService[]
  /** Instances that the device removes. */
  readonly removed: readonly Pick<SrpService, 'name' | 'type'>[]
  /** Lease of addresses and services, in seconds; that of names is separate (RFC 9664). */
  readonly leaseS: number
  readonly keyLeaseS: number
}

/** EDNS option with the lease, followed by the key lease (RFC 9664). */
export const updateLeaseOption = 2
const anyClass = 255
const anyType = 255
const signatureFixedBytes = 18
/** The root as owner, then type, class, TTL and length. */
const recordHeadBytes = 11
const clockToleranceS = 300
/** Limited because each service needs a signed registration. Real devices have only a few. */
const servicesMax = 100
const typePattern = /^_[a-z0-9-]{1,30}\._(tcp|udp)$/

/** Returns the response code if the update is refused: FORMERR for its form, otherwise REFUSED. */
export function readSrpUpdate(packet: Uint8Array, nowS: number): SrpUpdate | number {
  try {
    const message = decodeMessage(packet)
    const update = contentOf(message)
    return typeof update === 'number' || isSigned(packet, message, update.key, nowS) ? update : rcodes.REFUSED
  } catch (error) {
    if (isFault(error)) return rcodes.FORMERR
    throw error
  }
}

function contentOf({ questions, answers, authorities, additionals }: Message): SrpUpdate | number {
  const [question] = questions
  if (question?.type !== types.SOA || questions.length !== 1) return rcodes.FORMERR
  const zone = foldCase(question.name)
  const updates = authorities.map(record => ({ ...record, name: foldCase(record.name), shown: record.name }))
  const added = (type: number) => updates.filter(one => one.type === type && one.class === classes.IN)
  const keys = added(types.KEY)
  const key = keys.map(({ data }) => toHex(dataOctets(data)))
  const hosts = new Set([...added(types.A), ...added(types.AAAA)].map(({ name }) => name))
  const cleared = new Set(
    updates.filter(one => one.type === anyType && one.class === anyClass).map(({ name }) => name),
  )
  const servers = added(types.SRV)
  if (servers.length > servicesMax) return rcodes.REFUSED
  const host = [...hosts][0] ?? keys.map(({ name }) => name).find(name => !isInstance(name, zone))
  // RFC 9665 §3.2.5.2: prerequisites are empty, there is one host with one key, and it is cleared first.
  const isOneHost = hosts.size <= 1 && host !== undefined && new Set(key).size === 1
  const isWithinZone = updates.every(({ name }) => isWithin(name, zone))
  if (answers.length > 0 || !isOneHost || !cleared.has(host) || !isWithinZone) return rcodes.REFUSED
  if (servers.some(({ name, data }) => serverOf(data).host !== host || !cleared.has(name)))
    return rcodes.REFUSED
  const described = new Set(servers.map(({ name }) => name))
  const removed = [...cleared].filter(name => isInstance(name, zone) && !described.has(name))
  const edns = ednsOf(additionals)
  const options = edns === undefined || edns === 'faulty' ? [] : edns.options
  const lease = Buffer.from(options.find(({ code }) => code === updateLeaseOption)?.bytes ?? [])
  if (lease.length !== 4 && lease.length !== 8) return rcodes.FORMERR
  const texts = Map.groupBy(added(types.TXT), ({ name }) => name)
  const pointers = Map.groupBy(added(types.PTR), ({ data }) =>
    data.kind === 'host' ? foldCase(data.host) : undefined,
  )
  const leaseS = lease.readUInt32BE(0)
  return {
    zone,
    host,
    key: key[0]!,
    leaseS,
    keyLeaseS: lease.length === 8 ? lease.readUInt32BE(4) : leaseS,
    addresses: [...added(types.A), ...added(types.AAAA)].map(({ data }) => addressText(dataOctets(data))),
    services: servers.map(server =>
      serviceOf(server, texts.get(server.name)?.[0], pointers.get(server.name) ?? []),
    ),
    removed: removed.map(instanceOf),
  }
}

function isInstance(name: Name, zone: Name): boolean {
  return typePattern.test(instanceOf(name).type) && parentOf(parentOf(parentOf(name))) === zone
}

function instanceOf(name: Name): { name: string; type: string } {
  const [instance = '', ...others] = labelsOf(name)
  return { name: Buffer.from(instance, 'latin1').toString('utf8'), type: others.slice(0, 2).join('.') }
}

function serverOf(data: ResourceRecord['data']): { readonly port: number; readonly host: Name } {
  const octets = Buffer.from(dataOctets(data))
  return {
    port: octets.readUInt16BE(4),
    host: foldCase(octets.toString('latin1', 6, octets.length - 1) as Name),
  }
}

function serviceOf(
  server: ResourceRecord & { readonly shown: Name },
  textRecord: ResourceRecord | undefined,
  pointers: readonly ResourceRecord[],
): SrpService {
  const text = textRecord?.data
  const subtypes = pointers.flatMap(({ name }) => {
    const [subtype, marker] = labelsOf(name)
    return marker === '_sub' ? [subtype!] : []
  })
  return {
    name: instanceOf(server.shown).name,
    type: instanceOf(server.name).type,
    subtypes,
    port: serverOf(server.data).port,
    text: text?.kind === 'text' ? text.strings : [new Uint8Array(0)],
  }
}

/** Checks the SIG(0) record, which must be the last one. RFC 9665 requires ECDSA P-256. */
function isSigned(packet: Uint8Array, { additionals }: Message, key: string, nowS: number): boolean {
  const last = additionals.at(-1)
  const octets = last?.type === types.SIG && last.name === '' ? Buffer.from(dataOctets(last.data)) : undefined
  if (octets === undefined || octets.readUInt16BE(0) !== 0 || octets[2] !== algorithms.ECDSAP256SHA256)
    return false
  const [expiresS, beginsS] = [octets.readUInt32BE(8), octets.readUInt32BE(12)]
  // Devices without a clock send zeros (RFC 9665 §6.6).
  const hasClock = expiresS !== 0 || beginsS !== 0
  if (hasClock && (expiresS < nowS - clockToleranceS || beginsS > nowS + clockToleranceS)) return false
  let signerEnd = signatureFixedBytes
  while (octets[signerEnd] !== 0 && signerEnd < octets.length) signerEnd += 1 + octets[signerEnd]!
  const signed = Buffer.from(packet.subarray(0, packet.length - recordHeadBytes - octets.length))
  signed.writeUInt16BE(additionals.length - 1, 10)
  const publicKey = publicKeyOf(Buffer.from(key, 'hex'))
  if (publicKey === undefined) return false
  const data = concatBytes([octets.subarray(0, signerEnd + 1), signed])
  const signature = octets.subarray(signerEnd + 1)
  return verify('sha256', data, { key: publicKey, dsaEncoding: 'ieee-p1363' }, signature)
}

/** KEY data has flags (2), protocol = 3 (1), algorithm (1), and the key. */
function publicKeyOf(rdata: Uint8Array) {
  const isP256 = rdata[2] === 3 && rdata[3] === algorithms.ECDSAP256SHA256
  return isP256 ? parsePublicKey(algorithms.ECDSAP256SHA256, rdata.subarray(4)) : undefined
}
