// The table of native/ready-answers.h, from which the sockets of the add-on answer by themselves.

import type { Log } from '../../base/io/log.ts'
import type { ServerCookies } from '../authoritative/cookie.ts'
import type { ReadyAnswers, ReadyDetails, ReadyOwner } from '../authoritative/ready-answers.ts'
import { rcodes, types } from '../wire/codes.ts'
import { packedFormOf } from '../zone/binary-zone.ts'
import type { Zone } from '../zone/zone.ts'
import { type NativeTable, type NativeUdp, type NativeZone, nativeUdp } from './native-udp.ts'

/** The sizes are those of native/ready-answers.h. */
const packetBytesMax = 128
const answerBytesMax = 512
const ttlsMax = 14
const groupsMax = 2048
/** Places of the numbers in `control`, which are those of `Control` in native/rate-limit.h. */
const isOnAt = 0
const ratesAt = 1
const nowSAt = 5
const udpBytesMaxAt = 6
const controls = 7

/** The types that the add-on answers from zones. It must know which of them contain names. */
const answeredTypes = [
  types.A,
  types.AAAA,
  types.TXT,
  types.NS,
  types.SOA,
  types.MX,
  types.PTR,
  types.CNAME,
  types.SRV,
  types.TLSA,
  types.CAA,
  types.HTTPS,
]

const countedEveryMs = 100
/** Ten days, for answers that end with a change only. */
const lifeMsMax = 864_000_000
const noTtls = new Uint16Array()
const allClients = new Uint8Array()

export interface ReadyTable extends ReadyAnswers {
  /** For the sockets; undefined before `connect`. */
  readonly native: NativeTable | undefined
  /** Looks for changes, after which the add-on may use the table for a moment. */
  permit(): void
  /** Counts what was sent. Otherwise this happens every tenth of a second while there are queries. */
  countSent(): void
}

export interface ReadyTableOptions {
  /** Number of answers, a power of two. Each takes 800 octets when it is used. */
  readonly places?: number
  /** Whether clients on other machines always pass through the responder. */
  readonly isLoopbackOnly?: boolean
  /** Whether answers may be sent from the table now; by default always. */
  readonly isOn?: () => boolean
}

/** Undefined without the add-on. */
export function createReadyTable(log: Log, options: ReadyTableOptions = {}): ReadyTable | undefined {
  const addOn = nativeUdp(log)
  return addOn && new Table(addOn, options)
}

class Table implements ReadyTable {
  native: NativeTable | undefined
  private readonly addOn: NativeUdp
  private readonly options: ReadyTableOptions
  private readonly control = new Float64Array(controls)
  private readonly sent = new Uint32Array(groupsMax)
  private readonly groups = new Map<object, number>()
  private owner: ReadyOwner | undefined
  private countedAt = 0
  /** For the cookies of today. */
  private secret: Uint8Array | undefined
  /** Keeps the memory that the add-on reads. */
  private zones: readonly NativeZone[] = []

  constructor(addOn: NativeUdp, options: ReadyTableOptions) {
    this.addOn = addOn
    this.options = options
  }

  connect(owner: ReadyOwner): void {
    const { places = 4096, isLoopbackOnly = false } = this.options
    const { memory, buckets, seed } = owner.limiter ?? { memory: new Uint8Array(), buckets: 0, seed: 0 }
    this.owner = owner
    this.control[udpBytesMaxAt] = owner.udpBytesMax ?? 0
    this.native = this.addOn.createTable(places, isLoopbackOnly, this.control, memory, buckets, seed)
  }

  set(packet: Uint8Array, answer: Uint8Array, details: ReadyDetails): void {
    const { group, limitKey = 0, ttlsAt, ageMs = 0, lifeMs = lifeMsMax, client, isVerified = false } = details
    if (packet.length > packetBytesMax || answer.length > answerBytesMax || lifeMs <= 0) return
    if (ttlsAt !== undefined && ttlsAt.length > ttlsMax) return
    const number = this.numberOf(group)
    if (number === undefined) return
    const ttls = ttlsAt === undefined ? noTtls : Uint16Array.from(ttlsAt)
    this.addOn.set(
      this.native!,
      packet,
      answer,
      number,
      limitKey,
      ageMs,
      Math.min(lifeMs, lifeMsMax),
      ttls,
      client ?? allClients,
      isVerified,
    )
  }

  clear(): void {
    this.addOn.clear(this.native!)
  }

  useZones(zones: readonly Zone[], groupOf: (zone: Zone, type: number, rcode: number) => object): void {
    if (zones.length === 0 && this.zones.length === 0) return
    const native = zones.map<NativeZone>(zone => {
      const packed = packedFormOf(zone)
      const groups = answeredTypes.flatMap(type => {
        const found = this.numberOf(groupOf(zone, type, rcodes.NOERROR))
        const missing = this.numberOf(groupOf(zone, type, rcodes.NXDOMAIN))
        return found === undefined || missing === undefined ? [] : [type, found, missing]
      })
      const apex = Buffer.from(zone.apex, 'latin1')
      return [
        apex,
        Uint16Array.from(groups),
        packed?.octets,
        packed?.slots,
        packed?.seed ?? 0,
        zone.denial !== undefined,
      ]
    })
    this.addOn.useZones(this.native!, native)
    this.zones = native
  }

  permit(): void {
    const { owner, control, options } = this
    if (owner === undefined) return
    owner.check()
    const isOn = options.isOn?.() ?? true
    if (!isOn && control[isOnAt] !== 0) this.clear()
    control[isOnAt] = isOn ? 1 : 0
    owner.limiter?.putRates(control, ratesAt)
    if (owner.cookies !== undefined) this.renewSecret(owner.cookies)
    if (performance.now() - this.countedAt >= countedEveryMs) this.countSent()
  }

  countSent(): void {
    this.countedAt = performance.now()
    if (this.owner === undefined || this.groups.size === 0) return
    this.addOn.takeSent(this.native!, this.sent)
    for (const [group, number] of this.groups) {
      const count = this.sent[number]!
      if (count > 0) this.owner.onSent(group, count)
    }
  }

  private renewSecret(cookies: ServerCookies): void {
    const { nowS, day, secret } = cookies.today()
    this.control[nowSAt] = nowS
    if (secret === this.secret) return
    this.addOn.useSecret(this.native!, secret, day)
    this.secret = secret
  }

  /** Undefined if there are too many groups. */
  private numberOf(group: object): number | undefined {
    const known = this.groups.get(group)
    if (known !== undefined || this.groups.size >= groupsMax) return known
    this.groups.set(group, this.groups.size)
    return this.groups.size - 1
  }
}
