// Carries questions about stored values between two edges, over plain HTTP.
//
//   first question:  signed by the asking edge, encrypted for the asked one, with a fresh key in it
//   later ones:      encrypted with keys derived from that key, for some minutes
//   answer:          encrypted with the same key as its question, and bound to it
//
// So nobody in between reads or changes a value. A repeated question changes nothing, because values have versions. The
// first question takes over a millisecond of CPU time, a later one some hundredths of that.

import {
  createCipheriv,
  createDecipheriv,
  createSecretKey,
  hkdfSync,
  type KeyObject,
  randomBytes,
} from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { concatBytes, utf8 } from '../../../base/bytes.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { type Answer, decodeAnswer, decodeQuestion, encodeMessage, type Question } from '../edge-messages.ts'
import { decryptBytes, encryptBytes } from './encrypt.ts'

export interface ChannelOptions {
  readonly self: string
  readonly sign: (bytes: Uint8Array) => Uint8Array
  /** Whether the signature is that of `edge`. */
  readonly verify: (edge: string, bytes: Uint8Array, signature: Uint8Array) => boolean
  readonly seal: (to: string, text: Uint8Array, purpose: string) => Uint8Array
  readonly open: (box: Uint8Array, purpose: string) => Uint8Array
  /** Whether this is an edge of the network: strangers are refused before anything is computed. */
  readonly isEdge: (edge: string) => boolean
  /** Whether an edge may send this question about the values of a site. */
  readonly serves: (site: string, edge: string, kind: Question['kind']) => boolean
  readonly now: () => number
}

export interface SealedQuestion {
  /** Authorization field. */
  readonly authorization: string
  readonly body: Uint8Array
}

export interface SealedAnswer {
  readonly answer: Uint8Array
  /** The asked edge keeps the key for later questions. Edges of earlier versions do not. */
  readonly isKeyKept: boolean
}

interface Session {
  readonly id: string
  readonly edge: string
  readonly key: KeyObject
  readonly untilAt: number
}

const purpose = 'values'
const keyBytes = 32
const tagBytes = 16
/** Nonce of first questions, whose key encrypts only one answer. */
const onlyNonce = new Uint8Array(12)
/** Clocks of edges differ by seconds. */
const ageMsMax = 300_000
/** The asking edge stops a while before the asked one. */
const [askingMs, askedMs] = [600_000, 900_000]
const sessionsMax = 10_000

export class EdgeChannel {
  readonly #options: ChannelOptions
  /** By the asked edge. */
  readonly #asking = new LRUCache<string, Session>({ max: sessionsMax })
  /** By their id. */
  readonly #asked = new LRUCache<string, Session>({ max: sessionsMax })

  constructor(options: ChannelOptions) {
    this.#options = options
  }

  /** Fault bytes/malformed if the answer is not from this edge, and those of `send`. */
  async ask(
    to: string,
    question: Question,
    send: (sealed: SealedQuestion) => Promise<SealedAnswer>,
  ): Promise<Answer> {
    const session = this.#asking.get(to)
    if (session === undefined || session.untilAt <= this.#options.now())
      return this.#askFirst(to, question, send)
    const { self, now } = this.#options
    const head = [self, Math.round(now()), session.id].join('~')
    const body = encryptBytes(session.key, encodeMessage(question), utf8(`question ${head}`))
    try {
      const { answer } = await send({ authorization: head, body })
      return openMessage(decryptBytes(session.key, Buffer.from(answer), answerTo(body)))
    } catch (error) {
      if (!isFault(error, 'access/denied') && !isFault(error, 'bytes/malformed')) throw error
      // The asked edge has started again.
      this.#asking.delete(to)
      return this.#askFirst(to, question, send)
    }
  }

  /** Returns the encrypted answer. Faults access/denied, bytes/malformed, and those of `answer`. */
  async respond(
    authorization: string,
    body: Uint8Array,
    answer: (question: Question) => Promise<Answer>,
  ): Promise<SealedAnswer> {
    const [from = '', time, proof = ''] = authorization.split('~')
    const isCurrent = Math.abs(this.#options.now() - Number(time)) <= ageMsMax
    if (!isCurrent || !this.#options.isEdge(from)) throw unsigned()
    const session = this.#asked.get(proof)
    if (session === undefined) return this.#respondFirst(from, Number(time), proof, body, answer)
    const text = decryptBytes(session.key, Buffer.from(body), utf8(`question ${authorization}`))
    if (text === undefined || session.edge !== from || session.untilAt <= this.#options.now())
      throw unsigned()
    const message = encodeMessage(await answer(this.#questionIn(text, from)))
    return { answer: encryptBytes(session.key, message, answerTo(body)), isKeyKept: true }
  }

  async #askFirst(
    to: string,
    question: Question,
    send: (sealed: SealedQuestion) => Promise<SealedAnswer>,
  ): Promise<Answer> {
    const { self, now, sign } = this.#options
    const key = randomBytes(keyBytes)
    const body = this.#options.seal(to, concatBytes([key, encodeMessage(question)]), purpose)
    const at = Math.round(now())
    const signature = Buffer.from(sign(signedBytes(self, to, at, body))).toString('base64url')
    const { answer, isKeyKept } = await send({ authorization: [self, at, signature].join('~'), body })
    const opened = openMessage(openOnly(answer, key))
    if (isKeyKept) this.#asking.set(to, sessionOf(to, key, now() + askingMs))
    return opened
  }

  async #respondFirst(
    from: string,
    at: number,
    signature: string,
    body: Uint8Array,
    answer: (question: Question) => Promise<Answer>,
  ): Promise<SealedAnswer> {
    const { self, verify, open, now } = this.#options
    if (!verify(from, signedBytes(from, self, at, body), Buffer.from(signature, 'base64url')))
      throw unsigned()
    const message = open(body, purpose)
    const key = message.subarray(0, keyBytes)
    const text = encodeMessage(await answer(this.#questionIn(message.subarray(keyBytes), from)))
    const session = sessionOf(from, key, now() + askedMs)
    this.#asked.set(session.id, session)
    const cipher = createCipheriv('aes-256-gcm', key, onlyNonce)
    return {
      answer: concatBytes([cipher.update(text), cipher.final(), cipher.getAuthTag()]),
      isKeyKept: true,
    }
  }

  #questionIn(text: Uint8Array, from: string): Question {
    const question = decodeQuestion(text)
    if (this.#options.serves(question.site, from, question.kind)) return question
    throw new Fault('access/denied', `the asking edge does not serve ${question.site}`)
  }
}

function sessionOf(edge: string, secret: Uint8Array, untilAt: number): Session {
  const derive = (use: string, bytes: number): Buffer =>
    Buffer.from(hkdfSync('sha256', secret, '', `inxt values ${use}`, bytes))
  const key = createSecretKey(derive('key', keyBytes))
  return { id: derive('id', 16).toString('base64url'), edge, key, untilAt }
}

/** What an answer is bound to: the nonce and tag of its question. */
function answerTo(question: Uint8Array): Uint8Array {
  return concatBytes([utf8('answer '), question.subarray(0, onlyNonce.length), question.subarray(-tagBytes)])
}

function openOnly(box: Uint8Array, key: Uint8Array): Uint8Array | undefined {
  try {
    const decipher = createDecipheriv('aes-256-gcm', key, onlyNonce)
    decipher.setAuthTag(box.subarray(-tagBytes))
    return concatBytes([decipher.update(box.subarray(0, -tagBytes)), decipher.final()])
  } catch {
    return undefined
  }
}

function openMessage(text: Uint8Array | undefined): Answer {
  if (text !== undefined) return decodeAnswer(text)
  throw new Fault('bytes/malformed', 'the answer about stored values is not from this edge')
}

function unsigned(): Fault {
  return new Fault('access/denied', 'the request has no valid signature of an edge')
}

function signedBytes(from: string, to: string, at: number, body: Uint8Array): Uint8Array {
  return concatBytes([utf8(`inxt values\n${from}\n${to}\n${at}\n`), body])
}
