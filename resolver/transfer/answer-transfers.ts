// Answers secondaries: a client with a valid TSIG may transfer a zone. Everything else goes to the responder.
//
//   unsigned, not a transfer ─► responder        transfer, unsigned ─► REFUSED
//   invalid signature        ─► NOTAUTH          transfer, signed   ─► is it a peer of the zone? ─► the zone
//   valid signature          ─► responder, and its answer is signed
//
// The handler stands before the responder, so servers without secondaries pay nothing for it. IXFR (RFC 1995) returns
// the changes since the serial in the query, the complete zone if that serial is no longer known, and the SOA alone
// if the client is up to date or uses UDP.

import { isFault } from '../../base/fault.ts'
import type { Meter } from '../../base/meter.ts'
import { bareReply } from '../authoritative/check-header.ts'
import { addressOctets } from '../authoritative/client-verification.ts'
import { createDurationHistogram } from '../authoritative/duration-histogram.ts'
import type { ClientAddress, Transport } from '../authoritative/read-query.ts'
import type { Respond } from '../authoritative/responder.ts'
import { type LimitOptions, limitKeyOf, ResponseRateLimit } from '../authoritative/response-rate-limit.ts'
import { classes, opcodes, rcodes, types } from '../wire/codes.ts'
import { ednsOf } from '../wire/edns.ts'
import { flagBits, opcodeOf } from '../wire/header.ts'
import { decodeMessage, encodeMessage, type Message } from '../wire/message.ts'
import { foldCase, type Name } from '../wire/name.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { messageBytesMax } from '../wire/writer.ts'
import { isLaterSerial } from '../zone/serial.ts'
import type { Zone } from '../zone/zone.ts'
import { messagesOf, recordsOf, serialOf, soaOf } from './axfr-messages.ts'
import { changesOf, type Difference } from './ixfr-journal.ts'
import {
  errorResponse,
  readSigned,
  type Signed,
  signMessage,
  type TsigKey,
  tsigBytes,
  verify,
} from './tsig.ts'

export interface TransferHandlerOptions {
  readonly keys: readonly TsigKey[]
  /** Addresses that may transfer each zone, by lower-case apex. If absent, a TSIG key is enough. */
  readonly peers?: ReadonlyMap<Name, readonly string[]>
  readonly zones: (transport: Transport) => readonly Zone[]
  /** Without a journal, every transfer sends the complete zone. */
  readonly journal?: {
    since(zone: Zone, serial: number, client: ClientAddress): readonly Difference[] | undefined
  }
  /** Called before the last message of a zone or of its changes, after which the client may hang up. */
  readonly onSent?: (zone: Zone, client: ClientAddress) => void
  /** Answers all other queries. */
  readonly respond: Respond
  /** Returns milliseconds since 1970. */
  readonly now: () => number
  readonly meter: Meter
  /** Rate limit for refusals over UDP. */
  readonly limit?: LimitOptions
}

interface TransferState extends TransferHandlerOptions {
  /** Active transfers; each peer may have one per zone. */
  readonly busy: Set<string>
  /** Records the duration of each transfer, including aborted ones. */
  readonly took: (ms: number) => void
}

/** Messages are built on demand. Callers must read to the end or call `return`. */
export type Messages = Iterator<Uint8Array, void, void>

export interface TransferHandler {
  /** Serves every transport, and answers a transfer with a refusal or a single message. */
  readonly respond: Respond
  /** Returns the messages that answer `packet` over TCP, or undefined if `respond` answers it. */
  readonly transfer: (packet: Uint8Array, client: ClientAddress) => Messages | undefined
  /** Whether `packet` asks for a transfer, with a valid TSIG. */
  readonly isSignedTransfer: (packet: Uint8Array) => boolean
}

export function createTransferHandler(options: TransferHandlerOptions): TransferHandler {
  const state = {
    ...options,
    busy: new Set<string>(),
    took: createDurationHistogram(options.meter, 'dns.transfer'),
  }
  // Secondaries retry by themselves, so truncated answers are not needed.
  const limiter = options.limit && new ResponseRateLimit({ ...options.limit, slip: 0 })
  const mayRefuse = (client: ClientAddress, transport: Transport): boolean => {
    if (transport !== 'udp' || limiter === undefined) return true
    const isSent = limiter.check(addressOctets(client), limitKeyOf(0, '')) !== 'drop'
    if (!isSent) options.meter.count('dns.limit.drop')
    return isSent
  }
  const answerTransfer = (
    packet: Uint8Array,
    client: ClientAddress,
    transport: Transport,
  ): Messages | undefined => {
    if (!mayBeSigned(packet)) return undefined
    try {
      const signed = readSigned(packet)
      const nowS = Math.floor(options.now() / 1000)
      const result = signed && verify(signed, options.keys, nowS)
      if (result?.kind === 'good') return answerSigned(state, signed!, result.key, client, transport)
      if (result === undefined && !requestsTransfer(packet)) return undefined
      if (result !== undefined) options.meter.count('dns.tsig.bad')
      if (!mayRefuse(client, transport)) return noAnswer()
      if (result === undefined) return single(reply(decodeMessage(packet), rcodes.REFUSED))
      const refusal = reply(decodeMessage(signed!.body), rcodes.NOTAUTH)
      return single(errorResponse(refusal, signed!.tsig, result, nowS))
    } catch (error) {
      if (!isFault(error, 'bytes/malformed')) throw error
      return mayRefuse(client, transport) ? single(bareReply(packet, rcodes.FORMERR)) : noAnswer()
    }
  }
  return {
    transfer: (packet, client) => answerTransfer(packet, client, 'tcp'),
    isSignedTransfer(packet) {
      try {
        const signed = mayBeSigned(packet) && requestsTransfer(packet) ? readSigned(packet) : undefined
        return (
          signed !== undefined &&
          verify(signed, options.keys, Math.floor(options.now() / 1000)).kind === 'good'
        )
      } catch (error) {
        if (!isFault(error, 'bytes/malformed')) throw error
        return false
      }
    },
    respond(packet, client, transport) {
      const messages = answerTransfer(packet, client, transport)
      if (messages === undefined) return options.respond(packet, client, transport)
      const first = messages.next()
      messages.return?.()
      return first.done === true ? undefined : first.value
    },
  }
}

/** Tests the octets quickly for a query with additional records, or a transfer request. */
function mayBeSigned(packet: Uint8Array): boolean {
  if (packet.length < 12) return false
  const flags = (packet[2]! << 8) | packet[3]!
  if ((flags & flagBits.QR) !== 0 || opcodeOf(flags) !== opcodes.QUERY) return false
  // The responder rejects queries with several questions.
  if (packet[4] !== 0 || packet[5] !== 1) return false
  return packet[11] !== 0 || packet[10] !== 0 || requestsTransfer(packet)
}

/** Returns whether the only question, with an uncompressed name, has type AXFR or IXFR. */
function requestsTransfer(packet: Uint8Array): boolean {
  let at = 12
  while (at < packet.length && packet[at] !== 0) at += 1 + packet[at]!
  const type = (packet[at + 1]! << 8) | packet[at + 2]!
  return type === types.AXFR || type === types.IXFR
}

function* single(message: Uint8Array): Generator<Uint8Array, void> {
  yield message
}

function* noAnswer(): Generator<Uint8Array, void> {}

/** `flags` are added to those that an answer repeats from its query. They include the rcode. */
function reply(
  { id, flags: queried, questions }: Message,
  flags: number,
  answers: Message['answers'] = [],
): Uint8Array {
  const kept = queried & (flagBits.RD | flagBits.CD)
  return encodeMessage({
    id,
    flags: flagBits.QR | kept | flags,
    questions,
    answers,
    authorities: [],
    additionals: [],
  })
}

function answerSigned(
  state: TransferState,
  { tsig, body }: Signed,
  key: TsigKey,
  client: ClientAddress,
  transport: Transport,
): Messages {
  const query = decodeMessage(body)
  const timeS = Math.floor(state.now() / 1000)
  const sendSigned = (message: Uint8Array): Messages =>
    single(signMessage(message, key, { timeS, prior: tsig.mac }).packet)
  if (!requestsTransfer(body)) {
    const answer = state.respond(body, client, transport)
    if (answer === undefined) return noAnswer()
    const fits = answer.length + tsigBytes(key) <= bytesMaxOf(query, transport)
    return sendSigned(fits ? answer : reply(query, flagBits.AA | flagBits.TC))
  }
  const zone = transferable(state, query, client, transport)
  if (typeof zone === 'number') {
    state.meter.count('dns.transfer.refused')
    return sendSigned(reply(query, zone))
  }
  const known = query.questions[0]!.type === types.IXFR ? serialKnown(query) : undefined
  const isCurrent = known !== undefined && !isLaterSerial(serialOf(soaOf(zone)), known)
  if (isCurrent || transport === 'udp') return sendSigned(reply(query, flagBits.AA, [soaOf(zone)]))
  const transferId = `${client.address} ${zone.apex}`
  if (state.busy.has(transferId)) {
    state.meter.count('dns.transfer.busy')
    return sendSigned(reply(query, rcodes.REFUSED))
  }
  const changes = known === undefined ? undefined : state.journal?.since(zone, known, client)
  state.meter.count(changes === undefined ? 'dns.transfer.whole' : 'dns.transfer.changes')
  const records = changes === undefined ? recordsOf(zone) : changesOf(changes)
  const reported = function* (): Generator<ResourceRecord, void> {
    yield* records
    state.onSent?.(zone, client)
  }
  return transferOf(query, reported(), { ...state, key, mac: tsig.mac, transferId })
}

/** Returns the zone that `client` may transfer, or the rcode of the refusal. */
function transferable(
  { peers, zones }: TransferHandlerOptions,
  { questions }: Message,
  client: ClientAddress,
  transport: Transport,
): Zone | number {
  const { name, type, class: classCode } = questions[0]!
  const apex = foldCase(name)
  if (peers !== undefined && peers.get(apex)?.includes(client.address) !== true) return rcodes.REFUSED
  const mayHave = transport === 'tcp' || (transport === 'udp' && type === types.IXFR)
  if (!mayHave || classCode !== classes.IN) return rcodes.REFUSED
  const zone = zones(transport).find(zone => zone.apex === apex)
  return zone?.isUnavailable === true ? rcodes.SERVFAIL : (zone ?? rcodes.NOTAUTH)
}

/** Returns the serial that the client of an IXFR has. */
function serialKnown({ authorities }: Message): number | undefined {
  const soa = authorities.find(({ type }) => type === types.SOA)
  return soa && serialOf(soa)
}

interface ActiveTransfer extends TransferState {
  readonly key: TsigKey
  /** MAC of the request. */
  readonly mac: Uint8Array
  /** Key in `busy`. */
  readonly transferId: string
}

/** Signs every message. RFC 8945 §5.3.1 allows up to 99 unsigned ones in between, which would save little. */
function* transferOf(
  query: Message,
  records: Iterable<ResourceRecord>,
  transfer: ActiveTransfer,
): Generator<Uint8Array, void> {
  const { key, now, busy, transferId, took } = transfer
  const beganAt = now()
  busy.add(transferId)
  try {
    const flags = flagBits.QR | flagBits.AA | (query.flags & flagBits.RD)
    const head = { id: query.id, flags, question: query.questions[0]!, reservedBytes: tsigBytes(key) }
    let prior = transfer.mac
    let continues = false
    for (const message of messagesOf(records, head)) {
      const { packet, mac } = signMessage(message, key, { timeS: Math.floor(now() / 1000), prior, continues })
      prior = mac
      continues = true
      yield packet
    }
  } finally {
    busy.delete(transferId)
    took(now() - beganAt)
  }
}

function bytesMaxOf({ additionals }: Message, transport: Transport): number {
  if (transport !== 'udp') return messageBytesMax
  const edns = ednsOf(additionals)
  return edns === undefined || edns === 'faulty' ? 512 : Math.max(512, edns.udpBytesMax)
}
