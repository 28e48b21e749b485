// A cache whose key is a group of clients and the question of a packet, in any letter case: a look-up does not decode
// the packet.
//
// An entry is a message without OPT. The key does not include the size or the transport: if an answer does not fit, it
// is rebuilt.
//
// The cache has two generations: when the young one is full it replaces the old one, and entries of the old one
// survive if they are used again. Random names thus evict each other but not popular names, and no clock is needed.
// An `lru-cache` would allocate a key string for each query.

import {
  type ClientAddress,
  noQuestion,
  type Query,
  queryOf,
  soleEdns,
  type Transport,
} from '../../resolver/authoritative/read-query.ts'
import { headerBytes } from '../../resolver/wire/header.ts'
import { foldOctet } from '../../resolver/wire/name.ts'
import { Reader } from '../../resolver/wire/reader.ts'

/** With a single slot for each hash, one question in ten would never count as repeated. */
const bucketSize = 8

interface CachedBody {
  /** The header without RD and CD, the question, and the sections without OPT. */
  readonly body: Uint8Array
  readonly dnssecOk: boolean
  readonly group: number
}

/** Returns the offset after the question; undefined for a compressed or incomplete name. */
export function questionEnd(packet: Uint8Array): number | undefined {
  let at = headerBytes
  for (let length = packet[at]; length !== 0; length = packet[at]) {
    if (length === undefined || length > 63) return undefined
    at += 1 + length
  }
  return at + 5 <= packet.length ? at + 5 : undefined
}

export class QuestionCache<T extends CachedBody> {
  readonly #entriesMax: number
  #young = new Map<number, T>()
  #old = new Map<number, T>()
  /** Question hashes, in buckets by their low bits, most recent first. */
  readonly #asked: Int32Array

  constructor(entriesMax: number) {
    this.#entriesMax = entriesMax
    this.#asked = new Int32Array(Math.max(bucketSize, 2 ** Math.ceil(Math.log2(2 * entriesMax + 1))))
  }

  /** Returns the cached answer to `packet`, whose header is valid, and the parsed query without its question. */
  find(
    packet: Uint8Array,
    client: ClientAddress,
    transport: Transport,
    group: number,
  ): { answer: T; query: Query } | undefined {
    const end = questionEnd(packet)
    if (end === undefined || packet[5] !== 1) return undefined
    const reader = new Reader(packet)
    reader.at = end
    const edns = soleEdns(reader)
    if (edns === null) return undefined
    const dnssecOk = edns?.dnssecOk ?? false
    const key = keyOf(packet, end, dnssecOk, group)
    let answer = this.#young.get(key)
    if (answer === undefined) {
      answer = this.#old.get(key)
      if (answer !== undefined) this.#put(key, answer)
    }
    if (answer?.group !== group || answer.dnssecOk !== dnssecOk || !sameQuestion(answer.body, packet, end))
      return undefined
    return { answer, query: queryOf(packet, noQuestion, edns, client, transport) }
  }

  /**
   * Returns whether the question occurred before, as far as is known. Most names are asked for once, and keeping their
   * answers would take as long as building them.
   */
  isRepeated(packet: Uint8Array, dnssecOk: boolean): boolean {
    const end = questionEnd(packet)
    if (end === undefined) return false
    const asked = this.#asked
    const hash = hashOf(packet, end, dnssecOk)
    const first = hash & (asked.length - 1) & ~(bucketSize - 1)
    let at = first
    while (at < first + bucketSize - 1 && asked[at] !== hash) at++
    const isKnown = asked[at] === hash
    for (; at > first; at--) asked[at] = asked[at - 1]!
    asked[first] = hash
    return isKnown
  }

  set(packet: Uint8Array, answer: T): void {
    const end = questionEnd(packet)
    if (end !== undefined) this.#put(keyOf(packet, end, answer.dnssecOk, answer.group), answer)
  }

  clear(): void {
    this.#young.clear()
    this.#old.clear()
  }

  #put(key: number, answer: T): void {
    if (this.#young.size >= this.#entriesMax / 2) {
      this.#old = this.#young
      this.#young = new Map()
    }
    this.#young.set(key, answer)
  }
}

function hashOf(packet: Uint8Array, end: number, dnssecOk: boolean): number {
  const nameEnd = end - 4
  let hash = dnssecOk ? 0x811c9dc4 : 0x811c9dc5
  for (let at = headerBytes; at < nameEnd; at++) hash = Math.imul(hash ^ foldOctet(packet[at]!), 0x01000193)
  for (let at = nameEnd; at < end; at++) hash = Math.imul(hash ^ packet[at]!, 0x01000193)
  return hash
}

function keyOf(packet: Uint8Array, end: number, dnssecOk: boolean, group: number): number {
  return hashOf(packet, end, dnssecOk) ^ Math.imul(group, 0x9e3779b1)
}

function sameQuestion(body: Uint8Array, packet: Uint8Array, end: number): boolean {
  const nameEnd = end - 4
  if (body.length < end) return false
  for (let at = headerBytes; at < nameEnd; at++) {
    if (foldOctet(body[at]!) !== foldOctet(packet[at]!)) return false
  }
  for (let at = nameEnd; at < end; at++) if (body[at] !== packet[at]) return false
  return true
}
