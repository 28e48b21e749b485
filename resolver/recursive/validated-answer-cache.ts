// The cache of validated answers, one entry for each name and type.
//
// An entry is a DNS message with some facts before it. Expired entries stay until they are evicted, because an old
// answer is better than none when no server can be reached (RFC 8767).

import { isFault } from '../../base/fault.ts'
import { decodeMessage, encodeMessage } from '../wire/message.ts'
import type { Name } from '../wire/name.ts'
import { rrsetsOf } from '../zone/rrset.ts'
import type { Reason } from './extended-dns-error.ts'
import type { HashKey } from './half-siphash.ts'
import { PackedCache } from './packed-cache.ts'
import { recordsIn, type ZoneAnswer } from './read-zone-answer.ts'

interface Facts {
  readonly security: 'secure' | 'insecure' | 'bogus'
  readonly reason?: Reason | undefined
  /** The time is that of a steady clock. */
  readonly storedAt: number
  readonly endsAt: number
  /** This server or forwarder gave the answer. */
  readonly source: string
}

export interface StoredAnswer extends ZoneAnswer, Facts {}

/** An answer is kept and saved in this form. */
export interface StoredEntry extends Facts {
  /** May be overwritten when the next answer is stored. */
  readonly message: Buffer
}

export interface ValidatedAnswers {
  get(name: Name, type: number): StoredAnswer | undefined
  set(name: Name, type: number, answer: StoredAnswer): void
  /** Removes the entries of the names that `matches`. Returns their number. */
  flush(matches: (name: Name) => boolean): number
  usage(): { entries: number; bytes: number }
  /** The entries come roughly in the order of their age, the oldest first. */
  list(): IterableIterator<readonly [key: string, entry: StoredEntry]>
  restore(key: string, entry: StoredEntry): void
}

const kinds = ['answer', 'alias', 'nodata', 'nxdomain'] as const
const securities = ['secure', 'insecure', 'bogus'] as const
const noReason = 0xffff
const textBytesMax = 255
const noText = Buffer.alloc(0)
/** Most answers come from the same server as the last one. */
let lastSource = { text: '', bytes: noText }

/** `name` is in lower case. */
function keyOf(name: Name, type: number): string {
  return `${String.fromCharCode(type >>> 8, type & 0xff)}${name}`
}

export function createValidatedAnswers(bytesMax: number, hashKey: HashKey): ValidatedAnswers {
  const cache = new PackedCache(bytesMax, hashKey)
  return {
    get(name, type) {
      const value = cache.get(keyOf(name, type))
      if (value === undefined) return undefined
      const { message, ...facts } = unpack(value)
      try {
        // The records refer to the octets of their message, and those of the cache change.
        return { ...decodeAnswer(Buffer.from(message)), ...facts }
      } catch (error) {
        // It was damaged on disk.
        if (!isFault(error, 'bytes/malformed')) throw error
        cache.delete(keyOf(name, type))
        return undefined
      }
    },
    set(name, type, answer) {
      const message = encodeAnswer(answer)
      if (message !== undefined) cache.set(keyOf(name, type), pack(answer, message))
    },
    flush(matches) {
      let count = 0
      for (const [key] of cache.list()) if (matches(key.slice(2) as Name) && cache.delete(key)) count++
      return count
    },
    usage: () => cache.usage(),
    *list() {
      for (const [key, value] of cache.list()) yield [key, unpack(value)]
    },
    restore(key, entry) {
      cache.set(key, pack(entry, entry.message))
    },
  }
}

/**
 * stored (8), life in ms (4) | security (1) | reason (2), length of its text (1), text | length of the source (1),
 * source | message
 */
function pack({ security, reason, storedAt, endsAt, source }: Facts, message: Uint8Array): Uint8Array {
  const text = reason === undefined ? noText : Buffer.from(reason.text).subarray(0, textBytesMax)
  if (source !== lastSource.text)
    lastSource = { text: source, bytes: Buffer.from(source).subarray(0, textBytesMax) }
  const from = lastSource.bytes
  const value = Buffer.allocUnsafe(17 + text.length + from.length + message.length)
  let at = value.writeDoubleLE(storedAt, 0)
  at = value.writeUInt32LE(Math.min(Math.max(0, Math.round(endsAt - storedAt)), 2 ** 32 - 1), at)
  at = value.writeUInt8(securities.indexOf(security), at)
  at = value.writeUInt16LE(reason?.code ?? noReason, at)
  at = value.writeUInt8(text.length, at)
  at += text.copy(value, at)
  at = value.writeUInt8(from.length, at)
  at += from.copy(value, at)
  value.set(message, at)
  return value
}

function unpack(value: Buffer): StoredEntry {
  const storedAt = value.readDoubleLE(0)
  const code = value.readUInt16LE(13)
  const textEnd = 16 + value[15]!
  const sourceEnd = textEnd + 1 + value[textEnd]!
  return {
    message: value.subarray(sourceEnd),
    security: securities[value[12]!]!,
    reason: code === noReason ? undefined : { code, text: value.toString('utf8', 16, textEnd) },
    storedAt,
    endsAt: storedAt + value.readUInt32LE(8),
    source: value.toString('utf8', textEnd + 1, sourceEnd),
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

/** Throws Fault `bytes/malformed` for octets that were damaged on disk. */
function decodeAnswer(message: Uint8Array): ZoneAnswer {
  const { id, questions, answers, authorities } = decodeMessage(message)
  return {
    kind: kinds[id] ?? 'nodata',
    sets: rrsetsOf(answers),
    authorities: rrsetsOf(authorities),
    zone: questions[0]!.name,
  }
}
