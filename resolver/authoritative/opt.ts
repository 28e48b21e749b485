// The OPT record of an answer, appended to a message that was built without one.
//
// OPT describes one exchange (cookie, subnet, padding), so it stays when the rest is truncated or cached. Padding is
// computed last, when the size is known (RFC 8467: up to a multiple of 468 octets, on encrypted transports only).

import { subnetOption } from '../selection/client-subnet.ts'
import { type EdnsReply, optionCodes, writeOpt } from '../wire/edns.ts'
import type { EdnsOption } from '../wire/rdata.ts'
import { messageBytesMax, octets16 } from '../wire/writer.ts'
import type { ZoneResult } from '../zone/lookup-result.ts'
import { acceptsCompact, type Query } from './read-query.ts'

export interface OptOptions {
  /** Largest UDP message that this server accepts. */
  readonly udpBytesMax: number
  /** Name server identifier (RFC 5001), if the operator sets one. */
  readonly nsid?: Uint8Array | undefined
  /** The idle timeout of connections (RFC 7828) is announced if it is given. */
  readonly idleTimeoutMs?: number | undefined
}

/** Values that depend on the query. */
export interface OptValues {
  readonly cookie: Uint8Array | undefined
  /** Bits of the client subnet that the answer depends on; undefined if subnets are ignored. */
  readonly scopeBits: number | undefined
  /** The zone uses compact denial, so the answer may set CO. */
  readonly isCompact: boolean
}

const emptyOptBytes = 11
const noOptions: readonly EdnsOption[] = []
/** Padding block size for answers (RFC 8467 §4.1). */
const blockBytes = 468
/** An option begins with its code and its length. */
const optionHeadBytes = 4

/** Returns the OPT of the answer, or undefined if the query has none (RFC 6891 §6.1.1). */
export function optFor(
  query: Query,
  rcode: number,
  error: number | undefined,
  values: OptValues,
  options: OptOptions,
): EdnsReply | undefined {
  if (query.edns === undefined) return undefined
  return {
    udpBytesMax: options.udpBytesMax,
    dnssecOk: query.edns !== 'faulty' && query.edns.dnssecOk,
    compactOk: values.isCompact && acceptsCompact(query),
    rcodeHigh: rcode >>> 4,
    options: optionsFor(query, error, values, options),
  }
}

/** Returns the extended error of RFC 8914. */
export function extendedErrorOf(decision: ZoneResult): number | undefined {
  return decision.kind === 'error' ? decision.extendedError : undefined
}

function optionsFor(
  { extensions, transport }: Query,
  error: number | undefined,
  values: OptValues,
  options: OptOptions,
): readonly EdnsOption[] {
  let found = noOptions
  if (extensions !== 'malformed') {
    if (values.cookie !== undefined) found = plus(found, { code: optionCodes.cookie, bytes: values.cookie })
    if (extensions.subnet !== undefined && values.scopeBits !== undefined) {
      found = plus(found, subnetOption(extensions.subnet, values.scopeBits))
    }
    if (extensions.wantsNsid && options.nsid !== undefined) {
      found = plus(found, { code: optionCodes.nsid, bytes: options.nsid })
    }
    // RFC 7828 §3.3.2: not over UDP. HTTP manages its connections itself.
    const onStream = transport === 'tcp' || transport === 'tls'
    if (extensions.wantsKeepalive && onStream && options.idleTimeoutMs !== undefined) {
      const tenths = Math.min(0xffff, Math.floor(options.idleTimeoutMs / 100))
      found = plus(found, { code: optionCodes.keepalive, bytes: octets16(tenths) })
    }
  }
  // The error has no text (RFC 8914 §2), which would only enlarge the answer.
  return error === undefined
    ? found
    : plus(found, { code: optionCodes.extendedError, bytes: octets16(error) })
}

function plus(options: readonly EdnsOption[], option: EdnsOption): readonly EdnsOption[] {
  return options.length === 0 ? [option] : [...options, option]
}

/** The size does not include padding. */
export function optBytes(opt: EdnsReply | undefined): number {
  if (opt === undefined) return 0
  let bytes = emptyOptBytes
  for (const option of opt.options) bytes += optionHeadBytes + option.bytes.length
  return bytes
}

/** Returns whether the answer to `query` must be padded. */
export function isPadded({ extensions, transport }: Query): boolean {
  const isEncrypted = transport === 'tls' || transport === 'https'
  return isEncrypted && extensions !== 'malformed' && extensions.wantsPadding
}

/** Returns the size of a message with its body, `opt` and padding. */
export function wholeBytes(bodyBytes: number, opt: EdnsReply | undefined, padded: boolean): number {
  const plainBytes = bodyBytes + optBytes(opt)
  if (!padded || opt === undefined) return plainBytes
  const paddedTo = Math.ceil((plainBytes + optionHeadBytes) / blockBytes) * blockBytes
  // Near the maximum message size there is less padding, or none.
  const bytes = Math.min(paddedTo, messageBytesMax)
  return bytes >= plainBytes + optionHeadBytes ? bytes : plainBytes
}

/** Writes `opt` after the body, which ends at `at`. The rest of `bytes` is padding. */
export function putOpt(bytes: Uint8Array, at: number, opt: EdnsReply | undefined): void {
  if (opt === undefined) return
  const left = bytes.length - at - optBytes(opt)
  writeOpt(bytes, at, opt, left === 0 ? undefined : left - optionHeadBytes)
  const count = ((bytes[10]! << 8) | bytes[11]!) + 1
  bytes[10] = count >>> 8
  bytes[11] = count
}
