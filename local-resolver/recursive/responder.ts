// The order of a query at the local resolver: the client's permission, encoded answers, local answers, and then the
// look-up.
//
// Only this machine and the networks that its user names are answered: an open resolver is a tool for attacks on others
// (RFC 5358).

import { isFault } from '../../base/fault.ts'
import { bareReply, checkHeader } from '../../resolver/authoritative/check-header.ts'
import { checkQuery, type Refusal } from '../../resolver/authoritative/check-query.ts'
import { bytesMaxFor, encodeWithin } from '../../resolver/authoritative/encode-response.ts'
import { isPadded, optBytes, putOpt, wholeBytes } from '../../resolver/authoritative/opt.ts'
import {
  asksDnssec,
  type ClientAddress,
  type Query,
  readQuery,
  type Transport,
} from '../../resolver/authoritative/read-query.ts'
import type { RespondLater } from '../../resolver/io/serve-options.ts'
import { rcodes, types } from '../../resolver/wire/codes.ts'
import { reasonOption, reasons } from '../../resolver/wire/extended-dns-error.ts'
import { flagBits } from '../../resolver/wire/header.ts'
import type { Message } from '../../resolver/wire/message.ts'
import { foldCase, type Name } from '../../resolver/wire/name.ts'
import type { Question } from '../../resolver/wire/question.ts'
import type { EdnsOption } from '../../resolver/wire/rdata.ts'
import type { Rrset } from '../../resolver/zone/rrset.ts'
import {
  createEncodedAnswers,
  type RepeatedAnswers,
  replyOpt,
  udpBytesMax,
  wantsAd,
} from './encoded-answer-cache.ts'
import { type Outcome, outcomeOf } from './query-outcome.ts'
import { proofTypes, recordsIn } from './read-zone-answer.ts'
import type { Recursor, Resolution, ResolveOptions } from './recursor.ts'

/** `refused`: the client may not use the resolver. `limited`: it has used up its share of look-ups. */
export type Rejection = 'refused' | 'limited'

export interface LocalResponderOptions {
  readonly recursor: Pick<Recursor, 'resolve' | 'refusal'>
  /** Returns whether the client with this address may use the resolver. */
  readonly isAllowed: (address: string) => boolean
  /** Returns a promise if it takes a moment to learn who the client is. */
  readonly identify?: (address: string) => Promise<void> | undefined
  /** Returns the answers of this machine itself: blocked and local names, and those of the registry. */
  readonly local: (name: Name, type: number, client: string) => Resolution | Promise<Resolution> | undefined
  /** The answer that a client may have in place of one from elsewhere. */
  readonly inspect: (name: Name, resolution: Resolution, client: string) => Resolution
  /** Returns a number that clients have in common only if they get the same answers. */
  readonly groupOf: (client: string) => number
  /** Monotonic clock in ms. */
  readonly now: () => number
  readonly encodedMax: number
  readonly onAnswer: (outcome: Outcome, client: string, tookMs: number) => void
  readonly onRejected?: (client: string, why: Rejection) => void
  /** Lets the sockets repeat answers directly. */
  readonly repeated?: RepeatedAnswers | undefined
  readonly onBug: (error: unknown) => void
  /** Defers work that the client need not wait for. */
  readonly later: (work: () => void) => void
}

export interface LocalResponder {
  readonly respond: RespondLater
  /** Returns what a client would get now, with the reasons. */
  resolve(name: Name, type: number, client: string): Promise<Resolution>
  clear(): void
}

export function createLocalResponder(options: LocalResponderOptions): LocalResponder {
  const { now, isAllowed, groupOf, onAnswer, onBug } = options
  const encoded = createEncodedAnswers(options.encodedMax, options.repeated)
  /** An answer that was under way when the cache was cleared must not enter it. */
  let generation = 0

  const resolve = (
    name: Name,
    type: number,
    wanted: ResolveOptions & { readonly client: string },
  ): Resolution | Promise<Resolution> => {
    const folded = foldCase(name)
    const { client } = wanted
    const own = options.local(folded, type, client)
    if (own !== undefined) return own
    return options.recursor
      .resolve(folded, type, wanted)
      .then(resolution => options.inspect(folded, resolution, client))
  }
  const answer = (packet: Uint8Array, query: Query, isRefresh = false): Uint8Array | Promise<Uint8Array> => {
    const { name, type } = query.question
    const { address: client } = query.client
    const startedAt = now()
    const startedIn = generation
    const group = groupOf(client)
    const checksDisabled = (query.flags & flagBits.CD) !== 0
    const finish = (resolution: Resolution, isImmediate: boolean): Uint8Array => {
      const { bytes, body, extra } = encode(query, resolution)
      const { rcode, ttlS, security } = resolution
      const isLasting = security !== 'bogus' && !resolution.isStale && rcode !== rcodes.SERVFAIL
      // With CD, a client gets no address from DNS64.
      const isOwn = (checksDisabled && type === types.AAAA) || resolution.isPersonal
      const answeredAt = now()
      const keep = (): void => {
        const outcome = outcomeOf(name, type, resolution)
        if (isLasting && !isOwn && startedIn === generation && groupOf(client) === group) {
          const details = { dnssecOk: asksDnssec(query), group, outcome, options: extra }
          const isFixed = isImmediate && outcome.result === 'blocked' && resolution.rule !== undefined
          encoded.add(packet, bytes, body, details, {
            now: answeredAt,
            ttlS,
            isFixed,
            transport: query.transport,
          })
        }
        if (!isRefresh) onAnswer(outcome, client, answeredAt - startedAt)
      }
      if (isImmediate) keep()
      else options.later(keep)
      return bytes
    }
    const fail = (error: unknown): Uint8Array => {
      onBug(error)
      return bareReply(packet, rcodes.SERVFAIL)
    }
    try {
      const found = resolve(name, type, { checksDisabled, isRefresh, client })
      return found instanceof Promise
        ? found.then(late => finish(late, false)).catch(fail)
        : finish(found, true)
    } catch (error) {
      return fail(error)
    }
  }
  const respond = (packet: Uint8Array, client: ClientAddress, transport: Transport) => {
    const result = checkHeader(packet)
    if (result === 'silence') return undefined
    if (result !== rcodes.NOERROR) return bareReply(packet, result)
    const { address } = client
    if (!isAllowed(address)) {
      options.onRejected?.(address, 'refused')
      return bareReply(packet, rcodes.REFUSED)
    }
    const identified = options.identify?.(address)
    const found =
      identified === undefined ? encoded.find(packet, client, transport, groupOf(address), now()) : undefined
    if (found !== undefined) {
      onAnswer(found.outcome, address, 0)
      if (found.isEnding) {
        const kept = Buffer.from(packet)
        void answer(kept, readQuery(kept, keptClient(client), transport), true)
      }
      return found.answer
    }
    // The buffers of a connection are used again while the answer is looked up.
    const kept = Buffer.from(packet)
    const query = readQuery(kept, keptClient(client), transport)
    const refused = checkQuery(query)
    if (refused !== undefined) return refusal(query, refused)
    if (identified !== undefined) return identified.then(() => answer(kept, query))
    return refuseFlood(query, options) ?? answer(kept, query)
  }
  return {
    respond(packet, client, transport) {
      try {
        return respond(packet, client, transport)
      } catch (error) {
        if (isFault(error, 'bytes/malformed')) return bareReply(packet, rcodes.FORMERR)
        onBug(error)
        return bareReply(packet, rcodes.SERVFAIL)
      }
    },
    resolve: async (name, type, client) => resolve(name, type, { client }),
    clear() {
      generation++
      encoded.clear()
    },
  }
}

/** Answers that need not be waited for leave together, so a flood of names takes little time from the others. */
function refuseFlood(
  query: Query,
  { recursor, local, onAnswer, onRejected }: LocalResponderOptions,
): Uint8Array | undefined {
  const { question, client } = query
  const name = foldCase(question.name)
  const resolution = recursor.refusal(name, question.type, client.address)
  if (resolution === undefined || local(name, question.type, client.address) !== undefined) return undefined
  onRejected?.(client.address, 'limited')
  onAnswer(outcomeOf(name, question.type, resolution), client.address, 0)
  return encode(query, resolution).bytes
}

function keptClient({ address, port }: ClientAddress): ClientAddress {
  return { address, port }
}

function refusal(query: Query, { rcode, extendedError }: Refusal): Uint8Array {
  const reason = extendedError === undefined ? undefined : { code: extendedError, text: '' }
  return encode(query, { ...nothing, rcode, reason }).bytes
}

const nothing: Resolution = {
  rcode: 0,
  answers: [],
  authorities: [],
  security: 'insecure',
  ttlS: 0,
  source: '',
  isCached: false,
  isStale: false,
}

/** Returns a resolution that this machine decides by itself. */
export function localResolution(
  rcode: number,
  answers: readonly Rrset[],
  more: Pick<Resolution, 'ttlS' | 'source'> & Partial<Resolution>,
): Resolution {
  return { ...nothing, rcode, answers, ...more }
}

/** `body` is the whole message without OPT, `extra` the options that belong to the answer itself. */
function encode(
  query: Query,
  resolution: Resolution,
): { bytes: Uint8Array; body: Uint8Array; extra: readonly EdnsOption[] } {
  const { rcode, reason, security } = resolution
  const extra = reason === undefined || reason.code === reasons.notSupported ? [] : [reasonOption(reason)]
  const opt = replyOpt(query, rcode, extra)
  const isSecure = security === 'secure'
  const flags =
    flagBits.QR |
    flagBits.RA |
    (query.flags & (flagBits.RD | flagBits.CD)) |
    (isSecure ? flagBits.AD : 0) |
    (rcode & 0xf)
  const message: Message = {
    id: query.id,
    flags,
    questions: query.hasQuestion ? [query.question] : [],
    ...sectionsOf(resolution, query.question, asksDnssec(query)),
    additionals: [],
  }
  const body = encodeWithin(message, bytesMaxFor(query, udpBytesMax) - optBytes(opt))
  const bytes = Buffer.allocUnsafe(wholeBytes(body.length, opt, isPadded(query)))
  bytes.set(body)
  if (!wantsAd(query)) bytes[3]! &= ~flagBits.AD
  putOpt(bytes, body.length, opt)
  return { bytes, body, extra }
}

/** Signatures and proofs are for clients that set DO (RFC 4035 §3.2.1). */
function sectionsOf(
  { answers, authorities }: Resolution,
  { name, type }: Question,
  dnssecOk: boolean,
): Pick<Message, 'answers' | 'authorities'> {
  const hasSignatures = dnssecOk || type === types.RRSIG
  const shown = dnssecOk ? authorities : authorities.filter(set => !proofTypes.has(set.type))
  const spelled = answers.map(set => spelledAs(name, set))
  return { answers: recordsIn(spelled, hasSignatures), authorities: recordsIn(shown, hasSignatures) }
}

/** Only an owner in the spelling of the question becomes a pointer to it, which some devices require. */
function spelledAs(name: Name, set: Rrset): Rrset {
  const isOther = set.name !== name && set.name.length === name.length
  return isOther && foldCase(set.name) === foldCase(name) ? { ...set, name } : set
}
