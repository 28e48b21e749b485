// TSIG (RFC 8945): authenticates messages with a shared secret and a time stamp against replays.
//
// The record is read from the packet, not from a decoded message, because the signature covers the preceding octets.
// MACs are compared in constant time. Truncated MACs are rejected, although RFC 8945 §5.2.2.1 allows them, because no
// client needs to save sixteen octets. HMAC-MD5 and HMAC-SHA-1 are not supported.

import { createHmac, timingSafeEqual } from 'node:crypto'
import { concatBytes } from '../../base/bytes.ts'
import { classes, types } from '../wire/codes.ts'
import { headerBytes, readHeader } from '../wire/header.ts'
import { foldCase, type Name, nameOctets, parseName, readName } from '../wire/name.ts'
import { readQuestion } from '../wire/question.ts'
import { malformed, Reader } from '../wire/reader.ts'
import { octets16 } from '../wire/writer.ts'

/** HMAC algorithms by their name on the wire (RFC 8945 §6). */
export const tsigAlgorithms: ReadonlyMap<Name, { readonly digest: string; readonly macBytes: number }> =
  new Map([
    [parseName('hmac-sha256'), { digest: 'sha256', macBytes: 32 }],
    [parseName('hmac-sha384'), { digest: 'sha384', macBytes: 48 }],
    [parseName('hmac-sha512'), { digest: 'sha512', macBytes: 64 }],
  ])

/** Error codes of RFC 8945 §3. Some of these numbers have another meaning in OPT. */
export const tsigErrors = { BADSIG: 16, BADKEY: 17, BADTIME: 18, BADTRUNC: 22 } as const

export interface TsigKey {
  /** In lower case. */
  readonly name: Name
  /** A key of `tsigAlgorithms`. */
  readonly algorithm: Name
  readonly secret: Uint8Array
}

/** The record as received, with its names in lower case. */
export interface Tsig {
  readonly keyName: Name
  readonly algorithm: Name
  /** Seconds since the epoch, in 48 bits. */
  readonly timeS: number
  readonly fudgeS: number
  readonly mac: Uint8Array
  readonly originalId: number
  readonly error: number
  readonly other: Uint8Array
}

export interface Signed {
  readonly tsig: Tsig
  /** The message without its TSIG. */
  readonly body: Uint8Array
}

export type TsigResult =
  | { readonly kind: 'good'; readonly key: TsigKey }
  /** `key` is set if the MAC is valid; then the error response is signed too (RFC 8945 §5.3.2). */
  | { readonly kind: 'bad'; readonly error: number; readonly key?: TsigKey }

/** Allowed clock skew, as RFC 8945 §10 recommends. */
const fudgeUsualS = 300
const timeSpan = 0x1_0000_0000

/**
 * Splits a signed message; returns undefined without a TSIG. Throws Fault `bytes/malformed` if the message cannot be
 * parsed or if the TSIG is not its last record (RFC 8945 §5.1).
 */
export function readSigned(packet: Uint8Array): Signed | undefined {
  const reader = new Reader(packet)
  const header = readHeader(reader)
  for (let i = header.questionCount; i > 0; i--) readQuestion(reader)
  for (let i = header.answerCount + header.authorityCount + header.additionalCount; i > 0; i--) {
    const at = reader.at
    const keyName = foldCase(readName(reader))
    const type = reader.u16()
    const classCode = reader.u16()
    const ttlS = reader.u32()
    const length = reader.u16()
    if (type !== types.TSIG) {
      if (length > reader.left) throw malformed('record data runs past the end')
      reader.at += length
      continue
    }
    if (i > 1 || header.additionalCount === 0 || length !== reader.left)
      throw malformed('TSIG is not the last record')
    if (classCode !== classes.ANY || ttlS !== 0) throw malformed('TSIG with a wrong class or TTL')
    const tsig = { keyName, ...readTsigData(reader) }
    const body = new Uint8Array(packet.subarray(0, at))
    put16(body, 0, tsig.originalId)
    put16(body, 10, header.additionalCount - 1)
    return { tsig, body }
  }
  return undefined
}

function readTsigData(reader: Reader): Omit<Tsig, 'keyName'> {
  const data = {
    algorithm: foldCase(readName(reader)),
    timeS: reader.u16() * timeSpan + reader.u32(),
    fudgeS: reader.u16(),
    mac: reader.take(reader.u16()),
    originalId: reader.u16(),
    error: reader.u16(),
    other: reader.take(reader.u16()),
  }
  if (reader.left > 0) throw malformed(`${reader.left} octets after TSIG`)
  return data
}

export interface SigningOptions {
  /** In seconds since the epoch. */
  readonly timeS: number
  /** MAC of the request or previous message, which the new MAC covers (RFC 8945 §5.3, §5.3.1). */
  readonly prior?: Uint8Array
  /** True for every message of an answer except the first. */
  readonly continues?: boolean
  readonly error?: number
  readonly other?: Uint8Array
}

/** Appends a TSIG to `message`. Returns the packet and the MAC, which the next message covers. */
export function signMessage(
  message: Uint8Array,
  key: TsigKey,
  options: SigningOptions,
): { packet: Uint8Array; mac: Uint8Array } {
  const { timeS, error = 0, other = new Uint8Array() } = options
  const originalId = (message[0]! << 8) | message[1]!
  const tsig = {
    keyName: key.name,
    algorithm: key.algorithm,
    timeS,
    fudgeS: fudgeUsualS,
    originalId,
    error,
    other,
  }
  const mac = macOf(message, key, tsig, options)
  return { packet: append(message, { ...tsig, mac }), mac }
}

/** Appends an unsigned TSIG that reports `error` in the request's TSIG. */
export function appendError(message: Uint8Array, tsig: Tsig, error: number): Uint8Array {
  return append(message, { ...tsig, mac: new Uint8Array(), error, other: new Uint8Array() })
}

/** Returns the size of the TSIG that `signMessage` appends, without other data. */
export function tsigBytes(key: TsigKey): number {
  return key.name.length + key.algorithm.length + tsigAlgorithms.get(key.algorithm)!.macBytes + 28
}

/**
 * Verifies in the order of RFC 8945 §5.2: key, MAC, time, truncation. Throws Fault `bytes/malformed` for a MAC of an
 * invalid length (§5.2.2.1).
 */
export function verify(
  { tsig, body }: Signed,
  keys: readonly TsigKey[],
  nowS: number,
  options: Pick<SigningOptions, 'prior' | 'continues'> = {},
): TsigResult {
  const key = keys.find(({ name, algorithm }) => name === tsig.keyName && algorithm === tsig.algorithm)
  if (key === undefined) return { kind: 'bad', error: tsigErrors.BADKEY }
  const { macBytes } = tsigAlgorithms.get(key.algorithm)!
  if (tsig.mac.length > macBytes) throw malformed('a MAC longer than its HMAC')
  // An empty MAC means that the peer could not sign, which is not a format error.
  if (tsig.mac.length > 0 && tsig.mac.length < macBytes / 2) throw malformed('a MAC cut to less than half')
  const right = macOf(body, key, tsig, options).subarray(0, tsig.mac.length)
  if (tsig.mac.length === 0 || !timingSafeEqual(right, tsig.mac))
    return { kind: 'bad', error: tsigErrors.BADSIG }
  if (Math.abs(nowS - tsig.timeS) > tsig.fudgeS) return { kind: 'bad', error: tsigErrors.BADTIME, key }
  if (tsig.mac.length < macBytes) return { kind: 'bad', error: tsigErrors.BADTRUNC, key }
  return { kind: 'good', key }
}

type Variables = Omit<Tsig, 'mac'>

function macOf(
  body: Uint8Array,
  key: TsigKey,
  tsig: Variables,
  { prior, continues }: Pick<SigningOptions, 'prior' | 'continues'>,
): Uint8Array {
  const hmac = createHmac(tsigAlgorithms.get(key.algorithm)!.digest, key.secret)
  if (prior !== undefined) hmac.update(octets16(prior.length)).update(prior)
  hmac.update(body)
  return hmac.update(continues === true ? timers(tsig) : variables(tsig)).digest()
}

function timers({ timeS, fudgeS }: Variables): Uint8Array {
  const bytes = Buffer.alloc(8)
  bytes.writeUIntBE(timeS, 0, 6)
  bytes.writeUInt16BE(fudgeS, 6)
  return bytes
}

/** Returns the TSIG variables of RFC 8945 §4.3.3. */
function variables(tsig: Variables): Uint8Array {
  return concatBytes([
    nameOctets(tsig.keyName),
    octets16(classes.ANY),
    new Uint8Array(4),
    nameOctets(tsig.algorithm),
    timers(tsig),
    octets16(tsig.error),
    octets16(tsig.other.length),
    tsig.other,
  ])
}

function append(message: Uint8Array, tsig: Tsig): Uint8Array {
  const data = concatBytes([
    nameOctets(tsig.algorithm),
    timers(tsig),
    octets16(tsig.mac.length),
    tsig.mac,
    octets16(tsig.originalId),
    octets16(tsig.error),
    octets16(tsig.other.length),
    tsig.other,
  ])
  const head = [octets16(types.TSIG), octets16(classes.ANY), new Uint8Array(4), octets16(data.length)]
  const packet = concatBytes([message, nameOctets(tsig.keyName), ...head, data])
  put16(packet, headerBytes - 2, ((packet[10]! << 8) | packet[11]!) + 1)
  return packet
}

function put16(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 8
  bytes[at + 1] = value
}

/** Adds the TSIG to `refusal` that says why the TSIG of its request failed. */
export function errorResponse(
  refusal: Uint8Array,
  tsig: Tsig,
  { error, key }: Extract<TsigResult, { kind: 'bad' }>,
  nowS: number,
): Uint8Array {
  if (key === undefined) return appendError(refusal, tsig, error)
  const other = Buffer.alloc(6)
  other.writeUIntBE(nowS, 0, 6)
  // RFC 8945 §5.2.3: the time of the request, and the server's time as other data.
  const times = error === tsigErrors.BADTIME ? { timeS: tsig.timeS, other } : { timeS: nowS }
  return signMessage(refusal, key, { ...times, prior: tsig.mac, error }).packet
}
