// Checks the header of a packet before the rest is parsed.
//
// Responses are never answered; otherwise two servers could answer each other forever (gdnsd, 2010). Packets shorter
// than a header have no id to answer. Other invalid headers get the rcode that RFC 8906 expects.

import { opcodes, rcodes } from '../wire/codes.ts'
import { flagBits, headerBytes, opcodeOf } from '../wire/header.ts'

/** A query may have an OPT, and a TSIG or SIG(0). */
const additionalsMax = 2

/** Returns `'silence'`, or the rcode to answer with: NOERROR if the body may be parsed. */
export function checkHeader(packet: Uint8Array): 'silence' | number {
  if (packet.length < headerBytes) return 'silence'
  const flags = u16(packet, 2)
  if ((flags & flagBits.QR) !== 0) return 'silence'
  if (opcodeOf(flags) !== opcodes.QUERY) return rcodes.NOTIMP
  const additionals = u16(packet, 10)
  const questions = u16(packet, 4)
  // RFC 9619: one question, or none with an OPT that requests a cookie.
  const asks = questions === 1 || (questions === 0 && additionals > 0)
  const only = u16(packet, 6) === 0 && u16(packet, 8) === 0 && additionals <= additionalsMax
  return asks && only ? rcodes.NOERROR : rcodes.FORMERR
}

/**
 * Builds a response of only a header, for a packet whose body may be invalid. It repeats the id and the opcode, and
 * RD and CD for opcode QUERY, which defines them.
 */
export function bareReply(packet: Uint8Array, rcode: number): Uint8Array {
  const flags = u16(packet, 2)
  const kept = opcodeOf(flags) === opcodes.QUERY ? flags & (flagBits.RD | flagBits.CD) : flags & 0x7800
  const reply = new Uint8Array(headerBytes)
  reply[0] = packet[0]!
  reply[1] = packet[1]!
  reply[2] = (flagBits.QR | kept) >>> 8
  reply[3] = (kept & 0xf0) | rcode
  return reply
}

function u16(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 8) | bytes[at + 1]!
}
