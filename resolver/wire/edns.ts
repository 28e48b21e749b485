// EDNS(0) (RFC 6891): a pseudo-record in the additional section that describes the message.
//
// OPT reuses the fields of a record: its class is the largest UDP message that the sender accepts, and its TTL holds
// the upper eight bits of the rcode, the version and sixteen flags.

import { types } from './codes.ts'
import { rootName } from './name.ts'
import type { EdnsOption } from './rdata.ts'
import type { ResourceRecord } from './record.ts'

/** Supported codes from IANA's "DNS EDNS0 Option Codes". All others are ignored (§6.1.2). */
export const optionCodes = {
  nsid: 3,
  subnet: 8,
  cookie: 10,
  keepalive: 11,
  padding: 12,
  extendedError: 15,
} as const

export interface Edns {
  readonly udpBytesMax: number
  readonly version: number
  readonly dnssecOk: boolean
  /** CO (RFC 9824 §5.1): the client accepts NXDOMAIN with a compact proof, which has the form of a NODATA proof. */
  readonly compactOk?: boolean
  /** Upper eight bits of the 12-bit rcode; 0 in a query. */
  readonly rcodeHigh: number
  readonly options: readonly EdnsOption[]
}

/**
 * Returns undefined without an OPT, and `'faulty'` for a second OPT or an owner other than the root; RFC 6891 §6.1.1
 * requires FORMERR for both.
 */
export function ednsOf(additionals: readonly ResourceRecord[]): Edns | 'faulty' | undefined {
  let edns: Edns | undefined
  for (const record of additionals) {
    if (record.type !== types.OPT) continue
    if (edns !== undefined || record.name !== rootName || record.data.kind !== 'options') return 'faulty'
    edns = {
      udpBytesMax: record.class,
      version: (record.ttlS >>> 16) & 0xff,
      dnssecOk: (record.ttlS & 0x8000) !== 0,
      compactOk: (record.ttlS & 0x4000) !== 0,
      rcodeHigh: record.ttlS >>> 24,
      options: record.data.options,
    }
  }
  return edns
}

/** Creates the OPT record. Flags other than DO and CO are 0, as RFC 6891 §6.1.4 requires. */
export function optRecord(edns: Edns): ResourceRecord {
  return {
    name: rootName,
    type: types.OPT,
    class: edns.udpBytesMax,
    ttlS: ((edns.rcodeHigh << 24) | (edns.version << 16) | (flagsOf(edns) << 8)) >>> 0,
    data: { kind: 'options', options: edns.options },
  }
}

function flagsOf({ dnssecOk, compactOk }: Pick<Edns, 'dnssecOk' | 'compactOk'>): number {
  return (dnssecOk ? 0x80 : 0) | (compactOk === true ? 0x40 : 0)
}

/** The OPT of an answer has version 0. */
export type EdnsReply = Required<Omit<Edns, 'version'>>

/** Writes OPT at `at`, where there must be room. `paddingBytes` adds an option of that many zeros (RFC 7830). */
export function writeOpt(bytes: Uint8Array, at: number, opt: EdnsReply, paddingBytes?: number): void {
  bytes[at] = 0 // the root
  bytes[at + 1] = 0
  bytes[at + 2] = types.OPT
  bytes[at + 3] = opt.udpBytesMax >>> 8
  bytes[at + 4] = opt.udpBytesMax
  bytes[at + 5] = opt.rcodeHigh
  bytes[at + 6] = 0 // the version
  bytes[at + 7] = flagsOf(opt)
  bytes[at + 8] = 0
  let end = at + 11
  for (const { code, bytes: data } of opt.options) end = writeOption(bytes, end, code, data)
  if (paddingBytes !== undefined) {
    // Fills the padding in place; allocating an array of zeros would cost more than the rest of the answer.
    end = writeOptionHead(bytes, end, optionCodes.padding, paddingBytes)
    bytes.fill(0, end, end + paddingBytes)
    end += paddingBytes
  }
  bytes[at + 9] = (end - at - 11) >>> 8
  bytes[at + 10] = end - at - 11
}

function writeOption(bytes: Uint8Array, at: number, code: number, data: Uint8Array): number {
  const dataAt = writeOptionHead(bytes, at, code, data.length)
  for (let i = 0; i < data.length; i++) bytes[dataAt + i] = data[i]!
  return dataAt + data.length
}

function writeOptionHead(bytes: Uint8Array, at: number, code: number, dataBytes: number): number {
  bytes[at] = code >>> 8
  bytes[at + 1] = code
  bytes[at + 2] = dataBytes >>> 8
  bytes[at + 3] = dataBytes
  return at + 4
}
