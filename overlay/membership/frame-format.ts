// The binary format of membership frames, version 2:
//   0 'I' 'X' | 2 version = 2 | 3 kind | 4 sequence, 32 bits | 8 stamp, 48 bits
//   14 receiver: IPv4 (4), port (2) | 20 the sender as a member (107), then by kind:
//     ping, ack: length (1), the sender's coordinate (0 to 64), count (1), that many accusations (132)
//     ping-req, indirect-ack, nack: target key (32)
//     sync: room (1), after key (32, zeros = from the first)       synced: more (1)
//   count (1), that many updates, for sync zeros up to `room` members, signature (64)
//   a member: key (32), IPv4 (4), port (2), incarnation (4), status (1), its own signature (64)
//   an update: a member, and as many short ids of accusers (4) as the upper four bits of its status say
//   an accusation: key of the accused (32), incarnation (4), key of the accuser (32), its signature (64)
//
// The Ed25519 signature of the sender covers everything before it, including receiver and stamp, so a frame is
// valid for one address and once (`replay-protection.ts`). A sync frame is padded to the size of its reply, so
// a spoofed source address gives no amplification (RFC 9000 §8.1). Each frame has exactly one encoding.
// Rejected: protobuf and CBOR, which allow several.

import { concatBytes, equalBytes, utf8 } from '../../base/bytes.ts'
import { assert, Fault } from '../../base/fault.ts'
import { addressText, parseIpv4 } from '../../base/ip-address.ts'
import { type Address, hostBytes } from '../peer-address.ts'
import { type PeerId, peerIdOf, publicKeyBytes, publicKeyOf } from '../peer-id.ts'
import { type Sign, signatureBytes, type Verify } from '../signature.ts'
import type { Accusation } from './accusation.ts'
import { accusersMax, type Member, statuses, type Update } from './member.ts'

type Frame = {
  /** With status `alive` or `left`. */
  readonly sender: Member
  /** Peers at other addresses refuse the frame. */
  readonly to: Address
  /** 48 bits. Increases with every frame of the sender, and is at least the sender's clock in ms. */
  readonly stamp: number
  /** The requester chooses these 32 bits, and the answer repeats them. */
  readonly sequence: number
  /** Gossip about other members. */
  readonly updates: readonly Update[]
}

/** `coordinate`: 0 to 64 opaque bytes. */
export type ProbeFrame = Frame & {
  readonly kind: 'ping' | 'ack'
  readonly coordinate: Uint8Array
  readonly accusations: readonly Accusation[]
}
export type HelpFrame = Frame & {
  readonly kind: 'ping-req' | 'indirect-ack' | 'nack'
  readonly target: PeerId
}
/** Requests the members after `after` in the order of ids; `room` of them fit into a reply of this size. */
export type SyncFrame = Frame & { readonly kind: 'sync'; readonly after: PeerId | ''; readonly room: number }
export type SyncedFrame = Frame & { readonly kind: 'synced'; readonly more: boolean }
export type Message = ProbeFrame | HelpFrame | SyncFrame | SyncedFrame

const kinds = ['ping', 'ack', 'ping-req', 'indirect-ack', 'nack', 'sync', 'synced'] as const

/** 1500 bytes of Ethernet minus 40 for IPv6, 8 for UDP and room for a tunnel; the same as memberlist. */
export const frameBytesMax = 1400
export const coordinateBytesMax = 64
export const stampMax = 2 ** 48 - 1

const memberBytes = publicKeyBytes + 4 + 2 + 4 + 1 + signatureBytes
export const accusationBytes = 2 * publicKeyBytes + 4 + signatureBytes
export const accusationsPerFrameMax = 4
const shortIdBytes = 4
const headBytes = 20 + memberBytes
const version = 2
const magic = utf8('IX')
const noKey = new Uint8Array(publicKeyBytes)

/** (1400 - head 127 - room 1 - key 32 - count 1 - signature 64) / 107 = 10 whole members, for every kind. */
export const membersPerFrameMax = Math.floor(
  (frameBytesMax - headBytes - 1 - publicKeyBytes - 1 - signatureBytes) / memberBytes,
)

export function updateBytes(update: Update): number {
  return memberBytes + shortIdBytes * (update.accusers?.length ?? 0)
}

export function frameBytes(message: Message): number {
  let bytes = headBytes + 1 + signatureBytes
  if (message.kind === 'sync') return bytes + 1 + publicKeyBytes + message.room * memberBytes
  if (message.kind === 'ping' || message.kind === 'ack')
    bytes += 2 + message.coordinate.length + message.accusations.length * accusationBytes
  else bytes += message.kind === 'synced' ? 1 : publicKeyBytes
  for (const update of message.updates) bytes += updateBytes(update)
  return bytes
}

/** The caller keeps `updates`, `coordinate` and `room` within the size of a frame. */
export function encodeFrame(message: Message, sign: Sign): Uint8Array {
  assert(frameBytes(message) <= frameBytesMax, 'the message fits into a frame')
  const head = new Uint8Array(20)
  head.set(magic)
  head[2] = version
  head[3] = kinds.indexOf(message.kind)
  view(head).setUint32(4, message.sequence)
  view(head).setUint16(8, Math.floor(message.stamp / 2 ** 32))
  view(head).setUint32(10, message.stamp % 2 ** 32)
  const { host, port } = message.to
  const body = concatBytes([
    head.subarray(0, 14),
    hostBytes(host),
    Uint8Array.of(port >> 8, port & 0xff),
    encodeUpdate(message.sender),
    encodeDetail(message),
    Uint8Array.of(message.updates.length),
    ...message.updates.map(encodeUpdate),
    padding(message),
  ])
  return concatBytes([body, sign(body)])
}

/**
 * Checks an undecoded frame in less than a microsecond: its format, that it is meant for `self`, and that its
 * sender claims the address `from`. A frame that fails would be rejected later, after a signature check.
 */
export function isPlausibleFrame(bytes: Uint8Array, from: Address, self: Address): boolean {
  if (bytes.length < headBytes + 2 + signatureBytes || bytes.length > frameBytesMax) return false
  if (bytes[0] !== magic[0] || bytes[1] !== magic[1] || bytes[2] !== version) return false
  return isAddressAt(bytes, 14, self) && isAddressAt(bytes, 20 + publicKeyBytes, from)
}

function isAddressAt(bytes: Uint8Array, at: number, { host, port }: Address): boolean {
  if (((bytes[at + 4]! << 8) | bytes[at + 5]!) !== port) return false
  const wanted = parseIpv4(host)
  return wanted?.every((byte, i) => byte === bytes[at + i]) === true
}

/** Throws `bytes/malformed`, also for an invalid signature, or `bytes/too-large`. */
export function decodeFrame(bytes: Uint8Array, verify: Verify): Message {
  if (bytes.length > frameBytesMax)
    throw new Fault(
      'bytes/too-large',
      `the membership frame has ${bytes.length} bytes; the limit is ${frameBytesMax}`,
    )
  const signedEnd = bytes.length - signatureBytes
  if (signedEnd < headBytes + 2) throw malformed('is truncated')
  if (!equalBytes(bytes.subarray(0, 2), magic)) throw malformed('belongs to another protocol')
  if (bytes[2] !== version) throw malformed('has an unknown version')
  const message = decodeBody(bytes.subarray(0, signedEnd))
  const key = bytes.subarray(20, 20 + publicKeyBytes)
  if (!verify(key, bytes.subarray(0, signedEnd), bytes.subarray(signedEnd)))
    throw malformed('has an invalid signature')
  return message
}

function decodeBody(bytes: Uint8Array): Message {
  const kind = kinds[bytes[3]!]
  if (kind === undefined) throw malformed('has an unknown kind')
  const sender = decodeMember(bytes, 20)
  const isTagged = bytes[20 + 42]! > 0x0f
  if ((sender.status !== 'alive' && sender.status !== 'left') || isTagged)
    throw malformed('has a sender that is neither alive nor leaving')
  const at = view(bytes)
  const detailLength = detailBytes(kind, bytes)
  const detail = bytes.subarray(headBytes, headBytes + detailLength)
  const updates = decodeUpdates(bytes, headBytes + detailLength, kind, detail[0]!)
  const to = { host: addressText(bytes.subarray(14, 18)), port: at.getUint16(18) }
  if (to.port === 0) throw malformed('has a receiver with port 0')
  const stamp = at.getUint16(8) * 2 ** 32 + at.getUint32(10)
  const frame = { sender, to, stamp, sequence: at.getUint32(4), updates }
  switch (kind) {
    case 'ping':
    case 'ack':
      return { kind, ...frame, ...decodeProbe(detail) }
    case 'sync': {
      const after = detail.subarray(1)
      return { kind, ...frame, room: detail[0]!, after: equalBytes(after, noKey) ? '' : peerIdOf(after) }
    }
    case 'synced':
      if (detail[0]! > 1) throw malformed('has a flag other than 0 and 1')
      return { kind, ...frame, more: detail[0] === 1 }
    default:
      return { kind, ...frame, target: peerIdOf(detail) }
  }
}

/** Decodes from the count to the end of `bytes`. */
function decodeUpdates(bytes: Uint8Array, start: number, kind: Message['kind'], room: number): Update[] {
  const count = bytes[start]
  if (count === undefined) throw malformed('is truncated')
  const isList = kind === 'sync' || kind === 'synced'
  const updates: Update[] = []
  let at = start + 1
  for (let i = 0; i < count; i++) {
    const update = decodeUpdate(bytes, at)
    if (isList && update.accusers) throw malformed('has accusers in a member list')
    updates.push(update)
    at += updateBytes(update)
  }
  const end = kind === 'sync' ? start + 1 + room * memberBytes : at
  if (at > end || bytes.length !== end) throw malformed('has the wrong length')
  if (bytes.subarray(at).some(byte => byte !== 0)) throw malformed('has non-zero padding')
  return updates
}

function decodeProbe(detail: Uint8Array): Pick<ProbeFrame, 'coordinate' | 'accusations'> {
  const listAt = 1 + detail[0]!
  const count = detail[listAt]!
  const accusations = Array.from({ length: count }, (_, i): Accusation => {
    const at = listAt + 1 + i * accusationBytes
    const part = detail.subarray(at, at + accusationBytes)
    return {
      id: peerIdOf(part.subarray(0, 32)),
      incarnation: view(part).getUint32(32),
      accuser: peerIdOf(part.subarray(36, 68)),
      signature: part.slice(68),
    }
  })
  return { coordinate: detail.slice(1, listAt), accusations }
}

function detailBytes(kind: Message['kind'], bytes: Uint8Array): number {
  if (kind === 'synced') return 1
  if (kind === 'sync') return 1 + publicKeyBytes
  if (kind !== 'ping' && kind !== 'ack') return publicKeyBytes
  const coordinateLength = bytes[headBytes]!
  if (coordinateLength > coordinateBytesMax) throw malformed('has too long a coordinate')
  const count = bytes[headBytes + 1 + coordinateLength] ?? 0
  if (count > accusationsPerFrameMax) throw malformed('has too many accusations')
  const length = 2 + coordinateLength + count * accusationBytes
  if (headBytes + length > bytes.length) throw malformed('is truncated')
  return length
}

function encodeDetail(message: Message): Uint8Array {
  switch (message.kind) {
    case 'ping':
    case 'ack':
      assert(message.coordinate.length <= coordinateBytesMax, 'the coordinate has at most 64 bytes')
      assert(message.accusations.length <= accusationsPerFrameMax, 'the accusations fit into a frame')
      return concatBytes([
        Uint8Array.of(message.coordinate.length),
        message.coordinate,
        Uint8Array.of(message.accusations.length),
        ...message.accusations.map(encodeAccusation),
      ])
    case 'sync': {
      const after = message.after === '' ? noKey : publicKeyOf(message.after)
      return concatBytes([Uint8Array.of(message.room), after])
    }
    case 'synced':
      return Uint8Array.of(message.more ? 1 : 0)
    default:
      return publicKeyOf(message.target)
  }
}

function encodeAccusation({ id, incarnation, accuser, signature }: Accusation): Uint8Array {
  const number = new Uint8Array(4)
  view(number).setUint32(0, incarnation)
  return concatBytes([publicKeyOf(id), number, publicKeyOf(accuser), signature])
}

function padding(message: Message): Uint8Array {
  const absent = message.kind === 'sync' ? message.room - message.updates.length : 0
  assert(absent >= 0, 'a sync has room for its updates')
  return new Uint8Array(absent * memberBytes)
}

/** Cached, because updates are immutable and sent many times. */
const encoded = new WeakMap<Update, Uint8Array>()

function encodeUpdate(update: Update): Uint8Array {
  const known = encoded.get(update)
  if (known) return known
  const accusers = update.accusers ?? []
  assert(accusers.length <= accusersMax, 'the number of accusers has four bits')
  const bytes = new Uint8Array(updateBytes(update))
  bytes.set(publicKeyOf(update.id), 0)
  bytes.set(hostBytes(update.host), 32)
  view(bytes).setUint16(36, update.port)
  view(bytes).setUint32(38, update.incarnation)
  bytes[42] = statuses.indexOf(update.status) | (accusers.length << 4)
  bytes.set(update.signature, 43)
  for (const [i, shortId] of accusers.entries())
    view(bytes).setUint32(memberBytes + i * shortIdBytes, shortId)
  encoded.set(update, bytes)
  return bytes
}

function decodeMember(bytes: Uint8Array, at: number): Member {
  const part = bytes.subarray(at, at + memberBytes)
  if (part.length < memberBytes) throw malformed('is truncated')
  const status = statuses[part[42]! & 0x0f]
  const port = (part[36]! << 8) | part[37]!
  if (status === undefined || port === 0) throw malformed('has a member with an unknown status or port 0')
  return {
    id: peerIdOf(part.subarray(0, publicKeyBytes)),
    host: addressText(part.subarray(32, 36)),
    port,
    incarnation: view(part).getUint32(38),
    status,
    signature: part.slice(43),
  }
}

function decodeUpdate(bytes: Uint8Array, at: number): Update {
  const member = decodeMember(bytes, at)
  const count = bytes[at + 42]! >> 4
  if (count === 0) return member
  const shortIds = bytes.subarray(at + memberBytes, at + memberBytes + count * shortIdBytes)
  if (shortIds.length < count * shortIdBytes) throw malformed('is truncated')
  if (member.status !== 'suspect') throw malformed('has accusers of a member that is not suspected')
  return {
    ...member,
    accusers: Array.from({ length: count }, (_, i) => view(shortIds).getUint32(i * shortIdBytes)),
  }
}

function view(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

function malformed(what: string): Fault {
  return new Fault('bytes/malformed', `the membership frame ${what}`)
}
