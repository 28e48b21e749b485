// The binary format of P-Grid queries, records and updates. They travel on streams that authenticate the peer.
//
//   kind (1) | fields in the order of the table `formats` below, each with a fixed width or a length in front
//
// One table defines how each frame is written and read, so the two cannot differ, and each frame has exactly
// one encoding. Every variable length is checked before memory is allocated. Frames need no signature: the
// stream authenticates the sender, and records are signed themselves. Rejected: a separate codec per frame,
// which is four times the code.

import { concatBytes, fromUtf8, utf8 } from '../../../base/bytes.ts'
import { assert } from '../../../base/fault.ts'
import { type PeerId, peerIdOf, publicKeyBytes, publicKeyOf } from '../../peer-id.ts'
import { decodeRecords, encodeRecords, isRecordKey, type SignedRecord } from '../../records/record.ts'
import { frameBytesMax, malformed, Reader, tooLarge, uintBytes } from '../fields.ts'
import { type GridKey, isBits, keyBitsMax, type Path } from '../path.ts'

/** The result of a query. `misrouted`: the receiver's position differs from what the requester expected. */
export const outcomes = ['ok', 'missing', 'unreachable', 'misrouted', 'refused', 'known', 'stale'] as const
export type Outcome = (typeof outcomes)[number]

export type HopFields = {
  /** The requester of this hop chooses these 48 bits, and the answer repeats them. */
  readonly id: number
  /** Leading bits of the key, or of a range's subtree, that the receiver must share. */
  readonly matched: number
  /** Frames that may still be sent for the query; 16 bits. */
  readonly budget: number
  /** The requester's timeout; 16 bits. */
  readonly waitMs: number
}

export type LookupRequest = HopFields & {
  readonly kind: 'lookup'
  readonly key: string
  /** The receiver must answer from its own records. */
  readonly isFinal: boolean
  /**
   * The requester is a replica without a closer reference, so the query must not be sent to a replica again.
   */
  readonly isViaReplica: boolean
}
export type PutRequest = HopFields & {
  readonly kind: 'put'
  readonly isViaReplica: boolean
  readonly records: readonly SignedRecord[]
}
export type RangeRequest = HopFields & {
  readonly kind: 'range'
  /** The receiver must cover this subtree. `matched` is its length. */
  readonly prefix: Path
  readonly from: GridKey
  /** If it is empty, the range has no upper bound. */
  readonly to: GridKey | ''
  readonly countMax: number
  /**
   * Subtrees are read one after the other until there are enough records (min-max traversal), instead of all at once
   * (shower).
   */
  readonly isInOrder: boolean
}
/** The answer to any of these queries. `records`: the result; `storedBy`: the peers that stored the record. */
export type Answer = {
  readonly kind: 'answer'
  readonly id: number
  readonly outcome: Outcome
  /** Counted from the answering peer. */
  readonly hops: number
  /** Time since the query arrived. The requester subtracts it to get the round trip. */
  readonly heldMs: number
  readonly records: readonly SignedRecord[]
  readonly storedBy: readonly PeerId[]
  /** A range was cut at this key. It is empty if the range is complete. */
  readonly next: GridKey | ''
  /** Number of partitions that answered a range query. */
  readonly partitions: number
  readonly isComplete: boolean
}
/** Asks a replica to store this record and to pass it on to the replicas with a rank in [from, to). */
export type Update = {
  readonly kind: 'update'
  readonly id: number
  readonly from: number
  readonly to: number
  readonly records: readonly SignedRecord[]
}
/** Only with `ok` does the receiver take over passing on the record. */
export type UpdateAck = { readonly kind: 'update-ack'; readonly id: number; readonly outcome: Outcome }
/** A hash over the record list of the sender in [from, to). */
export type Summary = {
  readonly kind: 'summary'
  readonly id: number
  readonly from: GridKey | ''
  readonly to: GridKey | ''
  readonly hash: Uint8Array
}
/**
 * The hash differs: this is the record list of the sender up to `to`. With `isSame` the hash is equal and the
 * list empty.
 */
export type Items = {
  readonly kind: 'items'
  readonly id: number
  readonly to: GridKey | ''
  readonly isSame: boolean
  readonly items: Uint8Array
}
/** Records that the receiver lacks, and the ids of records that the sender lacks. */
export type Trade = {
  readonly kind: 'trade'
  readonly id: number
  readonly from: GridKey | ''
  readonly to: GridKey | ''
  readonly isReply: boolean
  readonly wantedIds: Uint8Array
  readonly records: readonly SignedRecord[]
}
/** All records of one popular key, for peers that share `level` bits with it. */
export type Copy = {
  readonly kind: 'copy'
  readonly level: number
  /** The receiver distributes the copy to the subtrees below this number of bits. */
  readonly matched: number
  /** The copy goes to the replicas of a peer that has already distributed it. */
  readonly isLast: boolean
  readonly key: string
  readonly records: readonly SignedRecord[]
}
/** Request counts of keys, on the way to the responsible nodes. */
export type Hits = {
  readonly kind: 'hits'
  /** Look-ups that the sender started since its last report. */
  readonly lookups: number
  readonly counts: readonly (readonly [key: string, count: number])[]
}

export type QueryMessage =
  | LookupRequest
  | PutRequest
  | RangeRequest
  | Answer
  | Update
  | UpdateAck
  | Summary
  | Items
  | Trade
  | Copy
  | Hits

/** Leaves room for the other fields of a frame: two keys of 256 characters, without record lists. */
export const recordsBytesMax = 56 * 1024
/** A record has at least 114 bytes; 56 KiB / 114 = 503. */
const recordsMax = 504
/** One list entry: eight bytes of hash and the sequence. */
export const itemBytes = 14
/** 2048 · 14 = 28 KiB. */
export const itemsMax = 2048
/** Eight bytes each. */
export const idsMax = 2048
const responsibleMax = 8
export const hitsMax = 200

type Field<Value> = { write(value: Value): Uint8Array; read(reader: Reader): Value }
type Format<Message> = { readonly [Name in Exclude<keyof Message, 'kind'>]-?: Field<Message[Name]> }

function uint(width: number): Field<number> {
  return { write: value => uintBytes(value, width), read: reader => reader.uint(width) }
}

const uint8 = uint(1)
const uint16 = uint(2)
const uint32 = uint(4)
const uint48 = uint(6)

function below(bound: number): Field<number> {
  return { write: uint8.write, read: reader => reader.below(bound) }
}

const flag: Field<boolean> = { write: value => uint8.write(value ? 1 : 0), read: reader => reader.flag() }

const outcome: Field<Outcome> = {
  write: value => uint8.write(outcomes.indexOf(value)),
  read: reader => outcomes[below(outcomes.length - 1).read(reader)]!,
}

const bits: Field<GridKey> = text(1, value => isBits(value, keyBitsMax))
const key: Field<string> = text(2, isRecordKey)

/** ASCII with its length in front. */
function text(width: 1 | 2, isGood: (value: string) => boolean): Field<string> {
  return {
    write(value) {
      assert(isGood(value), 'the text is within its bounds')
      return concatBytes([uint(width).write(value.length), utf8(value)])
    },
    read(reader) {
      const value = fromUtf8(reader.take(reader.uint(width)))
      if (value === undefined || !isGood(value)) throw malformed('has an invalid key')
      return value
    },
  }
}

/** A list of fixed-size units. */
function units(unitBytes: number, countMax: number): Field<Uint8Array> {
  return {
    write(value) {
      assert(
        value.length % unitBytes === 0 && value.length <= unitBytes * countMax,
        'the list has whole units and is within its limit',
      )
      return concatBytes([uint16.write(value.length / unitBytes), value])
    },
    read(reader) {
      const count = reader.uint(2)
      if (count > countMax) throw tooLarge('list')
      return Uint8Array.from(reader.take(count * unitBytes))
    },
  }
}

const hash: Field<Uint8Array> = {
  write(value) {
    assert(value.length === 8, 'the hash has eight bytes')
    return value
  },
  read: reader => Uint8Array.from(reader.take(8)),
}

function records(countMax: number): Field<readonly SignedRecord[]> {
  return {
    write(value) {
      const bytes = encodeRecords(value, recordsBytesMax)
      return concatBytes([uint16.write(bytes.length), bytes])
    },
    read: reader => decodeRecords(reader.take(reader.uint(2)), countMax),
  }
}

/** Exactly one record, in a list so that all messages have the same fields. */
const oneRecord: Field<readonly SignedRecord[]> = {
  write(value) {
    assert(value.length === 1, 'there is one record')
    return records(1).write(value)
  },
  read(reader) {
    const value = records(1).read(reader)
    if (value.length !== 1) throw malformed('does not have exactly one record')
    return value
  },
}

const peers: Field<readonly PeerId[]> = {
  write: value => concatBytes([uint8.write(value.length), ...value.map(publicKeyOf)]),
  read: reader =>
    Array.from({ length: below(responsibleMax).read(reader) }, () => peerIdOf(reader.take(publicKeyBytes))),
}

const counts: Field<Hits['counts']> = {
  write: value =>
    concatBytes([
      uint8.write(value.length),
      ...value.flatMap(([name, count]) => [key.write(name), uint16.write(count)]),
    ]),
  read: reader =>
    Array.from({ length: below(hitsMax).read(reader) }, () => [key.read(reader), reader.uint(2)] as const),
}

const hop = { id: uint48, matched: below(keyBitsMax), budget: uint16, waitMs: uint16 }

const formats: { readonly [Kind in QueryMessage['kind']]: Format<Extract<QueryMessage, { kind: Kind }>> } = {
  lookup: { ...hop, isFinal: flag, isViaReplica: flag, key },
  put: { ...hop, isViaReplica: flag, records: oneRecord },
  range: { ...hop, prefix: bits, from: bits, to: bits, countMax: uint16, isInOrder: flag },
  answer: {
    id: uint48,
    outcome,
    hops: uint8,
    heldMs: uint16,
    next: bits,
    partitions: uint16,
    isComplete: flag,
    storedBy: peers,
    records: records(recordsMax),
  },
  update: { id: uint48, from: uint32, to: uint32, records: oneRecord },
  'update-ack': { id: uint48, outcome },
  summary: { id: uint48, from: bits, to: bits, hash },
  items: { id: uint48, to: bits, isSame: flag, items: units(itemBytes, itemsMax) },
  trade: {
    id: uint48,
    from: bits,
    to: bits,
    isReply: flag,
    wantedIds: units(8, idsMax),
    records: records(recordsMax),
  },
  copy: {
    level: below(keyBitsMax),
    matched: below(keyBitsMax),
    isLast: flag,
    key,
    records: records(recordsMax),
  },
  hits: { lookups: uint16, counts },
}
const kinds = Object.keys(formats) as QueryMessage['kind'][]
const anyFormats = formats as unknown as {
  readonly [kind: string]: { readonly [name: string]: Field<unknown> }
}

/** The caller keeps all fields within their bounds, which are therefore asserted. */
export function encodeQuery(message: QueryMessage): Uint8Array {
  const fields = Object.entries(anyFormats[message.kind]!)
  const values = message as unknown as { readonly [name: string]: unknown }
  const bytes = concatBytes([
    uint8.write(kinds.indexOf(message.kind)),
    ...fields.map(([name, field]) => field.write(values[name])),
  ])
  assert(bytes.length <= frameBytesMax, 'the frame is within its size limit')
  return bytes
}

/** Throws `bytes/malformed` or `bytes/too-large`. Does not check the signatures of records. */
export function decodeQuery(bytes: Uint8Array): QueryMessage {
  if (bytes.length > frameBytesMax) throw tooLarge('frame')
  const reader = new Reader(bytes)
  const kind = kinds[reader.uint(1)]
  if (kind === undefined) throw malformed('has an unknown kind')
  const message: { [name: string]: unknown } = { kind }
  for (const [name, field] of Object.entries(anyFormats[kind]!)) message[name] = field.read(reader)
  if (reader.left > 0) throw malformed('has additional bytes')
  return message as unknown as QueryMessage
}
