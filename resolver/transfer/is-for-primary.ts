// Tells ordinary queries from the messages that only a primary or secondary handles, without parsing them.

import { types } from '../wire/codes.ts'
import { headerBytes } from '../wire/header.ts'

/** Whether a request is not a query, asks for a transfer, or may have a TSIG. Most queries end with an OPT record. */
export function isForPrimary(packet: Uint8Array): boolean {
  if (packet.length < headerBytes || (packet[2]! & 0x80) !== 0) return false
  if ((packet[2]! & 0x78) !== 0 || packet[11]! > 1) return true
  let at = headerBytes
  while (at < packet.length && packet[at] !== 0) at += 1 + packet[at]!
  const type = (packet[at + 1]! << 8) | packet[at + 2]!
  // The owner of an OPT record is the root, and that of a TSIG is the name of its key.
  return type === types.AXFR || type === types.IXFR || (packet[11] === 1 && packet[at + 5] !== 0)
}
