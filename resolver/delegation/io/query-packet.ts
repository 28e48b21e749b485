// Builds the packet of a query, and recognises its answer.
//
// Against forged answers (RFC 5452), a query has a random id, and random letter case that the answer must repeat
// (draft-vixie-dnsext-dns0x20).

import { randomFillSync } from 'node:crypto'
import { isFault } from '../../../base/fault.ts'
import { classes, rcodes } from '../../wire/codes.ts'
import { optionCodes, writeOpt } from '../../wire/edns.ts'
import { flagBits, headerBytes } from '../../wire/header.ts'
import { decodeReply, type Message } from '../../wire/message.ts'
import { foldOctet, type Name } from '../../wire/name.ts'
import type { QueryForm } from '../known-server.ts'

export interface QueryOptions {
  /** Requests signatures and proofs (DO bit). */
  readonly dnssecOk?: boolean
  /** Header flags, such as RD for a forwarder. */
  readonly flags?: number
}

const udpBytesMax = 1232
/** A question ends with the closing zero of its name, its type and its class. */
const questionTailBytes = 5
const emptyOptBytes = 11
const optionHeadBytes = 4

/** Random octets are drawn for many queries at once, because each draw costs as much as building a query. */
const coins = Buffer.alloc(8192)
let coinsLeft = 0

/** `name` is in lower case. */
export function queryPacket(
  name: Name,
  type: number,
  { dnssecOk = false, flags = 0 }: QueryOptions,
  { hasEdns, hasMixedCase }: QueryForm,
  cookie?: Uint8Array,
): Buffer {
  const end = headerBytes + name.length + questionTailBytes
  const optBytes = hasEdns ? emptyOptBytes + (cookie ? optionHeadBytes + cookie.length : 0) : 0
  const packet = Buffer.allocUnsafe(end + optBytes)
  if (coinsLeft < name.length + 2) coinsLeft = randomFillSync(coins).length
  packet[0] = coins[--coinsLeft]!
  packet[1] = coins[--coinsLeft]!
  packet[2] = flags >>> 8
  packet[3] = flags
  for (let at = 4; at < headerBytes; at++) packet[at] = 0
  packet[5] = 1
  // Label lengths are at most 63, below the codes of letters, so only labels change.
  for (let at = 0; at < name.length; at++) {
    const octet = name.charCodeAt(at)
    const isCapital = hasMixedCase && octet >= 0x61 && octet <= 0x7a && (coins[--coinsLeft]! & 1) === 1
    packet[headerBytes + at] = isCapital ? octet - 0x20 : octet
  }
  packet[end - 5] = 0
  packet[end - 4] = type >>> 8
  packet[end - 3] = type
  packet[end - 2] = 0
  packet[end - 1] = classes.IN
  if (!hasEdns) return packet
  packet[11] = 1
  const options = cookie ? [{ code: optionCodes.cookie, bytes: cookie }] : []
  writeOpt(packet, end, { udpBytesMax, dnssecOk, compactOk: false, rcodeHigh: 0, options })
  return packet
}

/**
 * Returns the answer to `query`, or undefined for a packet that belongs to another query. A `doubtful` packet has the
 * id, but comes from a faulty server or a forger. The question in `bytes` is changed to lower case, because servers
 * shorten names by pointing to it.
 */
export function replyTo(
  query: Uint8Array,
  bytes: Uint8Array,
  needsSameCase: boolean,
): Message | 'truncated' | 'doubtful' | undefined {
  if (bytes.length < headerBytes || bytes[0] !== query[0] || bytes[1] !== query[1]) return undefined
  const flags = (bytes[2]! << 8) | bytes[3]!
  if ((flags & flagBits.QR) === 0) return undefined
  const hasQuestion = (bytes[4]! | bytes[5]!) !== 0
  const question = hasQuestion ? compareQuestions(query, bytes) : 'missing'
  if (question === 'other') return undefined
  if ((flags & flagBits.TC) !== 0) return 'truncated'
  const rcode = flags & 0xf
  // A server may leave out a question that it rejects.
  if (question === 'missing' && (rcode === rcodes.NOERROR || rcode === rcodes.NXDOMAIN)) return 'doubtful'
  if (question === 'other case' && needsSameCase) return 'doubtful'
  try {
    return decodeReply(bytes)
  } catch (error) {
    if (isFault(error, 'bytes/malformed')) return 'doubtful'
    throw error
  }
}

function compareQuestions(query: Uint8Array, reply: Uint8Array): 'same' | 'other case' | 'other' {
  let isSame = true
  let at = headerBytes
  for (let labelAt = at; at < labelAt || query[at] !== 0; at++) {
    if (at === labelAt) labelAt += 1 + query[at]!
    const octet = reply[at] ?? -1
    if (foldOctet(octet) !== foldOctet(query[at]!)) return 'other'
    isSame &&= octet === query[at]
    reply[at] = foldOctet(octet)
  }
  for (const end = at + questionTailBytes; at < end; at++) if (reply[at] !== query[at]) return 'other'
  return isSame ? 'same' : 'other case'
}
