// Registers devices that send their services to this edge by SRP (RFC 9665), below the domains of its discovery proxy.
//
// Only devices of the networks of this machine may do so. The first key that takes a name keeps it until the lease of
// the key ends; another device gets YXDOMAIN and tries the next name. The answer does not wait for the network.

import { isFault } from '../../../base/fault.ts'
import type { Log } from '../../../base/io/log.ts'
import { encodeText } from '../../../overlay/records/dns-sd-registration.ts'
import type { Respond } from '../../../resolver/authoritative/responder.ts'
import {
  readSrpUpdate,
  type SrpService,
  type SrpUpdate,
  updateLeaseOption,
} from '../../../resolver/update/srp.ts'
import { opcodes, rcodes } from '../../../resolver/wire/codes.ts'
import { optRecord } from '../../../resolver/wire/edns.ts'
import { flagBits, opcodeBits, opcodeOf } from '../../../resolver/wire/header.ts'
import { encodeMessage } from '../../../resolver/wire/message.ts'
import { foldCase, parseName } from '../../../resolver/wire/name.ts'
import type { DomainRegistrar } from './io/discovery-proxy.ts'
import type { SrpNames } from './srp-names.ts'

export interface SrpOptions {
  readonly names: SrpNames
  readonly suffix: string
  /** Peer id of this edge. */
  readonly edge: string
  readonly registrars: () => readonly DomainRegistrar[]
  /** Whether a client is in a network of this machine. */
  readonly isLocal: (address: string) => boolean
  /** Returns the system time in ms. */
  readonly now: () => number
  readonly log: Log
}

/** RFC 9664 §6: usual leases, and the least and the most that is granted. */
const leaseS = { min: 30, max: 86_400 }
const keyLeaseSMax = 14 * 86_400
/** At most this many updates wait for the network. A device sends a refused update again later. */
const waitingMax = 200
/** Devices without another zone use this one (RFC 9665 §3.1.1). */
const defaultZone = parseName('default.service.arpa')

/** Answers DNS UPDATE messages of devices; all others go to `respond`. */
export function withSrp(respond: Respond, options: SrpOptions): Respond {
  const { suffix, registrars, isLocal, now, names } = options
  // One after the other: a device that moves twice would otherwise leave its first address registered.
  let last: Promise<void> = Promise.resolve()
  let waiting = 0
  return (packet, client, transport) => {
    const flags = packet.length < 12 ? 0 : (packet[2]! << 8) | packet[3]!
    const isUpdate = opcodeOf(flags) === opcodes.UPDATE && (flags & flagBits.QR) === 0
    const own = isUpdate ? registrars() : []
    if (own.length === 0) return respond(packet, client, transport)
    const reply = (rcode: number, granted?: readonly [leaseS: number, keyLeaseS: number]): Uint8Array =>
      replyTo(packet, rcode, granted)
    if (!isLocal(client.address)) return reply(rcodes.REFUSED)
    const update = readSrpUpdate(packet, Math.floor(now() / 1000))
    if (typeof update === 'number') return reply(update)
    const isZone = ({ domain }: DomainRegistrar): boolean =>
      foldCase(parseName(`${domain}.${suffix}`)) === update.zone
    const registrar = own.find(isZone) ?? (update.zone === defaultZone ? own[0] : undefined)
    if (registrar === undefined) return reply(rcodes.NOTAUTH)
    if (waiting >= waitingMax) return reply(rcodes.SERVFAIL)
    const untilAt = now() + 1000 * Math.min(update.keyLeaseS, keyLeaseSMax)
    if (!names.claim(namesOf(update, registrar.domain), update.key, untilAt, now()))
      return reply(rcodes.YXDOMAIN)
    const grantedS = update.leaseS === 0 ? 0 : Math.min(Math.max(update.leaseS, leaseS.min), leaseS.max)
    waiting++
    last = last.then(() => apply(options, registrar, update, grantedS)).finally(() => waiting--)
    return reply(rcodes.NOERROR, [grantedS, Math.min(update.keyLeaseS, keyLeaseSMax)])
  }
}

function namesOf({ host, services, removed }: SrpUpdate, domain: string): string[] {
  return [`${domain} ${host}`, ...[...services, ...removed].map(one => instanceKey(domain, one))]
}

function instanceKey(domain: string, { name, type }: Pick<SrpService, 'name' | 'type'>): string {
  return `${domain} ${type} ${name.toLowerCase()}`
}

async function apply(
  { edge, log, names }: SrpOptions,
  { domain, allow, register, withdraw }: DomainRegistrar,
  { key, services, removed, addresses }: SrpUpdate,
  grantedS: number,
): Promise<void> {
  const hosts = addresses.filter(address => !/^(169\.254\.|fe[89ab])/i.test(address)).slice(0, 4)
  const isLeaving = grantedS === 0 || hosts.length === 0
  try {
    // A device that leaves need not list its services (RFC 9665 §3.2.5.5.1).
    const gone = isLeaving ? names.registeredBy(key, domain) : removed.map(one => instanceKey(domain, one))
    for (const name of gone) {
      const record = names.recordOf(name)
      if (record !== undefined) await withdraw(record)
      names.setRecord(name, undefined)
    }
    for (const service of isLeaving ? [] : services) {
      const { name, type, port, subtypes, text } = service
      const offer = {
        name,
        hosts,
        port,
        weight: 1,
        subtypes: subtypes.slice(0, 16),
        text: encodeText(text),
        check: 'none',
        allow,
        state: 'passing' as const,
        edge,
        isTied: true,
      }
      const before = names.recordOf(instanceKey(domain, service))
      const record = await register(type, offer, 1000 * grantedS)
      names.setRecord(instanceKey(domain, service), record)
      // A different address or port gives a different record.
      if (before !== undefined && before.key !== record.key) await withdraw(before)
    }
  } catch (error) {
    if (!isFault(error)) throw error
    log.warn({ domain, what: error.message }, 'a service of a device is not registered')
  }
}

function replyTo(
  packet: Uint8Array,
  rcode: number,
  granted: readonly [leaseS: number, keyLeaseS: number] | undefined,
): Uint8Array {
  const bytes = Buffer.alloc(8)
  for (const [i, seconds] of (granted ?? []).entries()) bytes.writeUInt32BE(seconds, 4 * i)
  const edns = { udpBytesMax: 1232, version: 0, dnssecOk: false, rcodeHigh: 0 }
  const lease = optRecord({ ...edns, options: [{ code: updateLeaseOption, bytes }] })
  return encodeMessage({
    id: (packet[0]! << 8) | packet[1]!,
    flags: flagBits.QR | opcodeBits(opcodes.UPDATE) | rcode,
    questions: [],
    answers: [],
    authorities: [],
    additionals: granted === undefined ? [] : [lease],
  })
}
