// A cache of encoded answers: a repeated question costs one look-up and one copy.
//
// An entry is a complete message for one group of clients. Its TTLs count down, and AD is only sent to clients that
// understand it (RFC 6840 §5.7). Near its end, a popular entry is looked up again before a client has to wait.

import { bytesMaxFor } from '../../resolver/authoritative/encode-response.ts'
import { isPadded, optBytes, optFor, putOpt, wholeBytes } from '../../resolver/authoritative/opt.ts'
import {
  asksDnssec,
  type ClientAddress,
  type Query,
  type Transport,
} from '../../resolver/authoritative/read-query.ts'
import type { EdnsReply } from '../../resolver/wire/edns.ts'
import { flagBits, headerBytes } from '../../resolver/wire/header.ts'
import type { EdnsOption } from '../../resolver/wire/rdata.ts'
import { type Outcome, repeatedOutcome } from './query-outcome.ts'
import { QuestionCache, questionEnd } from './question-cache.ts'

/** Table from which the sockets answer directly (local-resolver/recursive/io/repeated-answers.ts). */
export interface RepeatedAnswers {
  /** Repeats `answer` to the group, for packets that equal `packet` in everything but the id and the letter case. */
  set(packet: Uint8Array, answer: Uint8Array, aging: Aging, entry: Pick<Details, 'group' | 'outcome'>): void
  /** Lets the client have the answers of the group for a moment. */
  admit(client: ClientAddress, group: number): void
  clear(): void
}

export interface Aging {
  /** Offsets of the TTLs to count down. */
  readonly ttlsAt: readonly number[]
  /** Age of the TTL values. */
  readonly ageMs: number
  /** Time until the responder must answer again. */
  readonly lifeMs: number
}

interface EncodedAnswer {
  readonly body: Uint8Array
  readonly dnssecOk: boolean
  readonly group: number
  readonly outcome: Outcome
  /** Offsets in `body` of the TTLs that count down. */
  readonly ttlsAt: readonly number[]
  readonly options: readonly EdnsOption[]
  readonly storedAt: number
  readonly endsAt: number
  isRefreshed: boolean
}

type Details = Pick<EncodedAnswer, 'dnssecOk' | 'group' | 'outcome' | 'options'>

interface Life {
  readonly now: number
  readonly ttlS: number
  /** The answer follows from a rule alone, so it stays the same until the cache is cleared. */
  readonly isFixed: boolean
  readonly transport: Transport
}

export const udpBytesMax = 1232
const optOptions = { udpBytesMax }
/** Remaining share of the TTL at which an entry is prefetched, as in unbound. */
const endingShare = 0.1
const bodyBytesMax = 4096
const fixedLifeMs = 86_400_000
const noTtls: readonly number[] = []

export function createEncodedAnswers(entriesMax: number, repeated: RepeatedAnswers | undefined) {
  const cache = new QuestionCache<EncodedAnswer>(entriesMax)
  return {
    /** `isEnding` is true once for each entry, which should then be looked up again. */
    find(packet: Uint8Array, client: ClientAddress, transport: Transport, group: number, now: number) {
      const found = cache.find(packet, client, transport, group)
      if (found === undefined || found.answer.endsAt <= now || found.query.extensions === 'malformed')
        return undefined
      const { answer, query } = found
      const reply = replyOpt(query, answer.outcome.rcode, answer.options)
      if (answer.body.length + optBytes(reply) > bytesMaxFor(query, udpBytesMax)) return undefined
      const bytes = Buffer.allocUnsafe(wholeBytes(answer.body.length, reply, isPadded(query)))
      bytes.set(answer.body)
      copyQuestion(bytes, packet)
      if (!wantsAd(query)) bytes[3]! &= ~flagBits.AD
      countDown(bytes, answer, Math.floor((now - answer.storedAt) / 1000))
      putOpt(bytes, answer.body.length, reply)
      const { storedAt, endsAt, ttlsAt } = answer
      const lifeMs = endsAt - now - endingShare * (endsAt - storedAt)
      const isEnding = !answer.isRefreshed && lifeMs < 0
      if (isEnding) answer.isRefreshed = true
      if (transport === 'udp' && repeated !== undefined) {
        repeated.set(packet, bytes, { ttlsAt, ageMs: (now - storedAt) % 1000, lifeMs }, answer)
        repeated.admit(client, group)
      }
      return { answer: bytes, outcome: answer.outcome, isEnding }
    },
    /** `answer` is what `packet` was answered with, and `body` the same without OPT. */
    add(packet: Uint8Array, answer: Uint8Array, body: Uint8Array, details: Details, life: Life): void {
      const { now, ttlS, isFixed, transport } = life
      if (!cache.isRepeated(packet, details.dnssecOk)) return
      const isTruncated = (body[2]! & (flagBits.TC >>> 8)) !== 0
      if (isTruncated || body.length > bodyBytesMax || ttlS <= 0) return
      const ttlsAt = isFixed ? noTtls : ttlOffsets(body)
      const kept = Uint8Array.from(body)
      // RD and CD repeat those of the next query.
      kept[2]! &= ~(flagBits.RD >>> 8)
      kept[3]! &= ~flagBits.CD
      const lifeMs = isFixed ? fixedLifeMs : 1000 * ttlS
      const endsAt = now + lifeMs
      const { dnssecOk, group, options } = details
      const outcome = repeatedOutcome(details.outcome)
      const entry = {
        dnssecOk,
        group,
        outcome,
        options,
        body: kept,
        ttlsAt,
        storedAt: now,
        endsAt,
        isRefreshed: false,
      }
      cache.set(packet, entry)
      if (transport === 'udp')
        repeated?.set(packet, answer, { ttlsAt, ageMs: 0, lifeMs: (1 - endingShare) * lifeMs }, entry)
    },
    clear(): void {
      cache.clear()
      repeated?.clear()
    },
  }
}

/** Returns whether the client understands AD: it sets DO or AD itself. */
export function wantsAd(query: Query): boolean {
  return (query.flags & flagBits.AD) !== 0 || asksDnssec(query)
}

/** Returns the OPT of an answer, with `more` options. */
export function replyOpt(query: Query, rcode: number, more: readonly EdnsOption[]): EdnsReply | undefined {
  const values = { cookie: undefined, scopeBits: undefined, isCompact: false }
  const opt = optFor(query, rcode, undefined, values, optOptions)
  return opt === undefined || more.length === 0 ? opt : { ...opt, options: [...opt.options, ...more] }
}

/** Copies id, RD, CD and the spelling of the name from `packet`. Names that point to the question adopt its case. */
function copyQuestion(bytes: Uint8Array, packet: Uint8Array): void {
  bytes[0] = packet[0]!
  bytes[1] = packet[1]!
  bytes[2]! |= packet[2]! & (flagBits.RD >>> 8)
  bytes[3]! |= packet[3]! & flagBits.CD
  for (let at = headerBytes; packet[at] !== 0;) {
    const end = at + 1 + packet[at]!
    for (; at < end; at++) bytes[at] = packet[at]!
  }
}

function countDown(bytes: Buffer, { ttlsAt }: EncodedAnswer, ageS: number): void {
  if (ageS <= 0) return
  for (const at of ttlsAt) bytes.writeUInt32BE(Math.max(0, bytes.readUInt32BE(at) - ageS), at)
}

function ttlOffsets(body: Uint8Array): number[] {
  const offsets: number[] = []
  let at = questionEnd(body)!
  while (at < body.length) {
    while (body[at] !== 0 && body[at]! < 0xc0) at += 1 + body[at]!
    at += body[at] === 0 ? 1 : 2
    offsets.push(at + 4)
    at += 10 + ((body[at + 8]! << 8) | body[at + 9]!)
  }
  return offsets
}
