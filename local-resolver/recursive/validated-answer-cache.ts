// The cache of validated answers, one entry for each name and type.
//
//   message length (4), message | stored, ends (8, 8) | security (1) | reason (2) | length of its text (1), text
//   | source length (1), source
//
// Entries are saved in this form too, so a change needs another format line in io/cache-file.ts. Expired entries
// stay until they are evicted, because an old answer is better than none when no server can be reached (RFC 8767).

import { isFault } from '../../base/fault.ts'
import type { Reason } from '../../resolver/wire/extended-dns-error.ts'
import { decodeMessage, encodeMessage } from '../../resolver/wire/message.ts'
import type { Name } from '../../resolver/wire/name.ts'
import { rrsetsOf } from '../../resolver/zone/rrset.ts'
import type { HashKey } from './half-siphash.ts'
import { PackedCache } from './packed-cache.ts'
import { recordsIn, type ZoneAnswer } from './read-zone-answer.ts'

const securities = ['secure', 'insecure', 'bogus'] as const
export type Security = (typeof securities)[number]

export interface StoredAnswer extends ZoneAnswer {
  readonly security: Security
  readonly reason?: Reason | undefined
  /** On a monotonic clock. */
  readonly storedAt: number
  readonly endsAt: number
  /** Server or forwarder that answered. */
  readonly source: string
}

const kinds = ['answer', 'alias', 'nodata', 'nxdomain'] as const
const noReason = 0xffff
const textBytesMax = 255
/** Fixed-size metadata after the message, ending with the length of the reason's text. */
const factsBytes = 20
const noText = Buffer.alloc(0)
/** Most answers come from the same server as the last one. */
let lastSource = { text: '', bytes: noText }

/** `name` is in lower case. */
function keyOf(name: Name, type: number): string {
  return `${String.fromCharCode(type >>> 8, type & 0xff)}${name}`
}

export class ValidatedAnswers {
  readonly #cache: PackedCache

  constructor(bytesMax: number, hashKey: HashKey) {
    this.#cache = new PackedCache(bytesMax, hashKey)
  }

  get(name: Name, type: number): StoredAnswer | undefined {
    const entry = this.#cache.get(keyOf(name, type))
    try {
      return entry && unpack(entry)
    } catch (error) {
      // It was damaged on disk.
      if (!isFault(error, 'bytes/malformed')) throw error
      this.#cache.delete(keyOf(name, type))
      return undefined
    }
  }

  set(name: Name, type: number, answer: StoredAnswer): void {
    const message = encodeAnswer(answer)
    if (message !== undefined) this.#cache.set(keyOf(name, type), pack(answer, message))
  }

  /** Removes the entries of the names that `matches`. Returns their number. */
  flush(matches: (name: Name) => boolean): number {
    let count = 0
    for (const [key] of this.#cache.list())
      if (matches(key.slice(2) as Name) && this.#cache.delete(key)) count++
    return count
  }

  usage(): { entries: number; bytes: number } {
    return this.#cache.usage()
  }

  /** Lists copies of the entries that are not bogus, about the oldest first, with `offsetMs` added to their times. */
  *list(offsetMs: number): Generator<readonly [key: string, entry: Buffer]> {
    for (const [key, entry] of this.#cache.list())
      if (securityOf(entry) !== 'bogus') yield [key, shifted(entry, offsetMs)]
  }

  /** Takes an entry of `list`, and changes it. */
  restore(key: string, entry: Buffer, offsetMs: number): void {
    this.#cache.set(key, shifted(entry, offsetMs))
  }
}

function factsAt(entry: Buffer): number {
  return 4 + entry.readUInt32BE(0)
}

/** Returns the size of the entry at the start of `bytes`, which is larger than they are if it is incomplete. */
export function entryBytes(bytes: Buffer): number {
  const textAt = (bytes.length < 4 ? 4 : factsAt(bytes)) + factsBytes
  const textEnd = textAt + (bytes[textAt - 1] ?? 0)
  return textEnd + 1 + (bytes[textEnd] ?? 0)
}

function securityOf(entry: Buffer): Security {
  return securities[entry[factsAt(entry) + 16]!] ?? 'insecure'
}

function shifted(entry: Buffer, offsetMs: number): Buffer {
  for (const at of [factsAt(entry), factsAt(entry) + 8])
    entry.writeDoubleBE(entry.readDoubleBE(at) + offsetMs, at)
  return entry
}

function pack({ security, reason, storedAt, endsAt, source }: StoredAnswer, message: Uint8Array): Uint8Array {
  const text = reason === undefined ? noText : Buffer.from(reason.text).subarray(0, textBytesMax)
  if (source !== lastSource.text)
    lastSource = { text: source, bytes: Buffer.from(source).subarray(0, textBytesMax) }
  const from = lastSource.bytes
  const entry = Buffer.allocUnsafe(4 + message.length + factsBytes + text.length + 1 + from.length)
  entry.set(message, entry.writeUInt32BE(message.length, 0))
  let at = entry.writeDoubleBE(storedAt, 4 + message.length)
  at = entry.writeDoubleBE(endsAt, at)
  at = entry.writeUInt8(securities.indexOf(security), at)
  at = entry.writeUInt16BE(reason?.code ?? noReason, at)
  at = entry.writeUInt8(text.length, at)
  at += text.copy(entry, at)
  from.copy(entry, entry.writeUInt8(from.length, at))
  return entry
}

/** Throws Fault `bytes/malformed` for octets that were damaged on disk. */
function unpack(entry: Buffer): StoredAnswer {
  const at = factsAt(entry)
  // The decoder copies what it keeps, so the octets of the cache may change.
  const { id, questions, answers, authorities } = decodeMessage(entry.subarray(4, at))
  const code = entry.readUInt16BE(at + 17)
  const textAt = at + factsBytes
  const textEnd = textAt + entry[textAt - 1]!
  return {
    kind: kinds[id] ?? 'nodata',
    sets: rrsetsOf(answers),
    authorities: rrsetsOf(authorities),
    zone: questions[0]!.name,
    security: securityOf(entry),
    reason: code === noReason ? undefined : { code, text: entry.toString('utf8', textAt, textEnd) },
    storedAt: entry.readDoubleBE(at),
    endsAt: entry.readDoubleBE(at + 8),
    source: entry.toString('utf8', textEnd + 1),
  }
}

/** Returns undefined for an answer that is larger than a message. */
function encodeAnswer({ kind, sets, authorities, zone }: ZoneAnswer): Uint8Array | undefined {
  try {
    return encodeMessage({
      id: kinds.indexOf(kind),
      flags: 0,
      questions: [{ name: zone, type: 0, class: 0 }],
      answers: recordsIn(sets, true),
      authorities: recordsIn(authorities, true),
      additionals: [],
    })
  } catch (error) {
    if (isFault(error, 'bytes/too-large')) return undefined
    throw error
  }
}
