// The query log: a random sample of questions and answers, without client addresses.
//
// A sample shows an operator what is queried. Clients are logged as networks (/24 or /48), no more precise than in ECS
// (RFC 7871 §11.1). The log wraps the responder; a query that is not sampled costs one random number.

import type { Log } from '../../base/io/log.ts'
import { addressText, parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import type { Respond } from '../authoritative/responder.ts'
import { rcodeText, typeText } from '../wire/codes.ts'
import { decodeMessage, rcodeOf } from '../wire/message.ts'
import { nameText } from '../wire/name.ts'

/** Wraps `respond` and logs `perMille` of 1,000 queries. `random` returns 0 … 1. */
export function withQueryLog(
  respond: Respond,
  perMille: () => number,
  log: Log,
  random: () => number = Math.random,
): Respond {
  return (packet, client, transport) => {
    const answer = respond(packet, client, transport)
    if (random() * 1000 >= perMille()) return answer
    try {
      log.info({ client: networkText(client.address), transport, ...wordsFor(answer) }, 'a query')
    } catch (error) {
      log.error({ err: error }, 'logging a query failed')
    }
    return answer
  }
}

function wordsFor(answer: Uint8Array | undefined): Record<string, string | number> {
  if (answer === undefined) return { answer: 'none' }
  const message = decodeMessage(answer)
  const [question] = message.questions
  return {
    ...(question && { name: nameText(question.name), type: typeText(question.type) }),
    rcode: rcodeText(rcodeOf(message)),
    bytes: answer.length,
  }
}

const mappedPrefix = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff]

/** Returns `192.0.2.0/24` or `2001:db8:1::/48`, or `unknown` for an invalid address. */
export function networkText(address: string): string {
  const addressBytes = parseIpv4(address) ?? parseIpv6(address)
  if (addressBytes === undefined) return 'unknown'
  // A dual-stack socket writes IPv4 as ::ffff:192.0.2.1, whose first 48 bits are constant.
  const isMapped = addressBytes.length === 16 && mappedPrefix.every((byte, i) => addressBytes[i] === byte)
  const bytes = isMapped ? addressBytes.subarray(12) : addressBytes
  const kept = bytes.length === 4 ? 3 : 6
  return `${addressText(bytes.map((byte, i) => (i < kept ? byte : 0)))}/${kept * 8}`
}
