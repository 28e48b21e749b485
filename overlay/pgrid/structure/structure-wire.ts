// The binary format of the frames that maintain the trie. They travel on streams that authenticate the peer, so
// they are not signed.
//
//   kind (1) | call (4) | self: reference | further fields of the kind
//   reference: key (32) | IPv4 (4) | port (2) | revision (6) | bits of path (1) | path, padded with zeros
//
// Every frame begins with the sender's own reference, whose id must match the authenticated one: a peer can
// describe itself and pass on what it knows about others. Each frame has exactly one encoding.

import { concatBytes } from '../../../base/bytes.ts'
import { assert } from '../../../base/fault.ts'
import { addressText } from '../../../base/ip-address.ts'
import { hostBytes } from '../../peer-address.ts'
import { peerIdOf, publicKeyBytes, publicKeyOf } from '../../peer-id.ts'
import { decodeRecords, encodeRecords, recordBytes, type SignedRecord } from '../../records/record.ts'
import { frameBytesMax, malformed, Reader, tooLarge, uintBytes } from '../fields.ts'
import { type GridKey, keyBitsMax, type Path, pathBitsMax } from '../path.ts'
import type { Reference } from '../view.ts'

/** The state that each side of an exchange sends. */
type Exchange = {
  readonly zeros: number
  readonly ones: number
  /** Estimated number of peers at or below the sender's path, itself included. */
  readonly peers: number
  /** Known peers that have extended the path with 0, and with 1. */
  readonly below: readonly [zeros: number, ones: number]
  /** Whether the sender has no position yet and wants the receiver's. */
  readonly isNew: boolean
  /** Up to `knownMax` other peers. */
  readonly known: readonly Reference[]
}

/**
 * A position in the order of records. Several records can have the same grid key, so it also counts how many of
 * them to skip.
 */
export type Cursor = { readonly from: GridKey; readonly skip: number }

type Body =
  /** Both sides use the random number `chance`, whose unit is 2^-32. */
  | (Exchange & { readonly kind: 'exchange'; readonly chance: number })
  /** A busy peer decides nothing. `crowded` is the level whose other side has too few peers, or 0. */
  | (Exchange & { readonly kind: 'exchange-answer'; readonly isBusy: boolean; readonly crowded: number })
  /** The sender has a new position. */
  | { readonly kind: 'moved' }
  /** Records for which the receiver is now responsible instead of the sender. */
  | { readonly kind: 'handoff'; readonly records: readonly SignedRecord[] }
  /** The records with these ids (`versionIdOf`) are now stored. */
  | { readonly kind: 'accepted'; readonly versionIds: readonly string[] }
  /** Requests the records under `path`, starting `skip` records after the first one at `from`. */
  | (Cursor & { readonly kind: 'pull'; readonly path: Path })
  /** The cursor points to the next page, and means nothing in the last one. */
  | (Cursor & {
      readonly kind: 'pulled'
      readonly isLast: boolean
      readonly records: readonly SignedRecord[]
    })

export type StructureMessage = Body & {
  /** The requester chooses these 32 bits, and the answer repeats them. */
  readonly call: number
  readonly self: Reference
}

const kinds = ['exchange', 'exchange-answer', 'moved', 'handoff', 'accepted', 'pull', 'pulled'] as const
const nameBytes = 8

/** 256 · (45 + 8) bytes = 13.3 KiB. A grid of 2^20 partitions with 10 references per level needs 200. */
export const knownMax = 256
/** Records per frame; 56 KiB leave room for the other fields of a frame of 64 KiB. */
export const batchMax = 256
export const batchBytesMax = 56 * 1024

/**
 * Identifies one version of a record: the beginning of its signature in hex. A publisher that creates a
 * collision only loses its own record.
 */
export function versionIdOf(record: SignedRecord): string {
  return Buffer.from(record.signature.subarray(0, nameBytes)).toString('hex')
}

/** Returns as many of the first records as fit into one frame. */
export function batchOf(records: readonly SignedRecord[]): readonly SignedRecord[] {
  let bytes = 0
  const end = records.findIndex(record => (bytes += recordBytes(record)) > batchBytesMax)
  return records.slice(0, Math.min(batchMax, end < 0 ? records.length : end))
}

/** The caller keeps all fields within their bounds, which are therefore asserted. */
export function encodeStructure(message: StructureMessage): Uint8Array {
  const head = Uint8Array.of(kinds.indexOf(message.kind))
  const bytes = concatBytes([head, uintBytes(message.call, 4), reference(message.self), ...detail(message)])
  assert(bytes.length <= frameBytesMax, 'the frame is within its size limit')
  return bytes
}

function detail(message: StructureMessage): Uint8Array[] {
  switch (message.kind) {
    case 'exchange':
      return [uintBytes(message.chance, 4), ...exchange(message)]
    case 'exchange-answer':
      return [Uint8Array.of(Number(message.isBusy), message.crowded), ...exchange(message)]
    case 'moved':
      return []
    case 'handoff':
      return [encodeRecords(message.records, batchBytesMax)]
    case 'accepted':
      return message.versionIds.map(name => Uint8Array.from(Buffer.from(name, 'hex')))
    case 'pull':
      return [...cursor(message), bits(message.path)]
    case 'pulled': {
      const records = encodeRecords(message.records, batchBytesMax)
      return [...cursor(message), Uint8Array.of(Number(message.isLast)), records]
    }
  }
}

function exchange({ zeros, ones, peers, below, isNew, known }: Exchange): Uint8Array[] {
  assert(known.length <= knownMax, 'the references fit into a frame')
  const counts = [
    uintBytes(zeros, 4),
    uintBytes(ones, 4),
    uintBytes(Math.round(peers), 4),
    ...below.map(side => uintBytes(side, 2)),
  ]
  return [...counts, Uint8Array.of(Number(isNew)), uintBytes(known.length, 2), ...known.map(reference)]
}

function cursor({ from, skip }: Cursor): Uint8Array[] {
  return [bits(from), uintBytes(skip, 2)]
}

function reference({ peer, host, port, revision, path }: Reference): Uint8Array {
  return concatBytes([
    publicKeyOf(peer),
    hostBytes(host),
    uintBytes(port, 2),
    uintBytes(revision, 6),
    bits(path),
  ])
}

function bits(text: GridKey): Uint8Array {
  const bytes = new Uint8Array(1 + Math.ceil(text.length / 8))
  bytes[0] = text.length
  for (let i = 0; i < text.length; i++) if (text[i] === '1') bytes[1 + (i >> 3)]! |= 0x80 >> (i & 7)
  return bytes
}

/** Throws `bytes/malformed` or `bytes/too-large`. Does not check the signatures of records. */
export function decodeStructure(bytes: Uint8Array): StructureMessage {
  if (bytes.length > frameBytesMax) throw tooLarge('frame')
  const reader = new Reader(bytes)
  const kind = kinds[reader.uint(1)]
  if (kind === undefined) throw malformed('has an unknown kind')
  const message = { call: reader.uint(4), self: readReference(reader), ...readBody(kind, reader) }
  if (reader.left > 0) throw malformed('has additional bytes')
  return message
}

function readBody(kind: Body['kind'], reader: Reader): Body {
  switch (kind) {
    case 'exchange':
      return { kind, chance: reader.uint(4), ...readExchange(reader) }
    case 'exchange-answer':
      return { kind, isBusy: reader.flag(), crowded: reader.below(pathBitsMax), ...readExchange(reader) }
    case 'moved':
      return { kind }
    case 'handoff':
      return { kind, records: readRecords(reader) }
    case 'accepted': {
      const count = Math.ceil(reader.left / nameBytes)
      if (count > batchMax) throw tooLarge('list of record ids')
      return {
        kind,
        versionIds: Array.from({ length: count }, () => Buffer.from(reader.take(nameBytes)).toString('hex')),
      }
    }
    case 'pull':
      return { kind, ...readCursor(reader), path: readBits(reader, pathBitsMax) }
    case 'pulled':
      return { kind, ...readCursor(reader), isLast: reader.flag(), records: readRecords(reader) }
  }
}

function readExchange(reader: Reader): Exchange {
  const counts = {
    zeros: reader.uint(4),
    ones: reader.uint(4),
    peers: reader.uint(4),
    below: [reader.uint(2), reader.uint(2)] as const,
    isNew: reader.flag(),
  }
  const count = reader.uint(2)
  if (counts.peers <= counts.below[0] + counts.below[1])
    throw malformed('has a peer count that excludes the sender')
  if (count > knownMax) throw tooLarge('list of references')
  return { ...counts, known: Array.from({ length: count }, () => readReference(reader)) }
}

function readBits(reader: Reader, lengthMax: number): GridKey {
  const length = reader.below(lengthMax)
  const bytes = reader.take(Math.ceil(length / 8))
  const all = Array.from(bytes, byte => byte.toString(2).padStart(8, '0')).join('')
  if (all.slice(length).includes('1')) throw malformed('has bits after the end of a path')
  return all.slice(0, length)
}

function readCursor(reader: Reader): Cursor {
  return { from: readBits(reader, keyBitsMax), skip: reader.uint(2) }
}

function readReference(reader: Reader): Reference {
  const peer = peerIdOf(reader.take(publicKeyBytes))
  const host = addressText(reader.take(4))
  const port = reader.uint(2)
  if (port === 0) throw malformed('has a peer with port 0')
  return { peer, host, port, revision: reader.uint(6), path: readBits(reader, pathBitsMax) }
}

function readRecords(reader: Reader): SignedRecord[] {
  return decodeRecords(reader.take(reader.left), batchMax)
}
