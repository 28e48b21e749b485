// Queries as resolvers send them, in the binary format of `dnsperf -B`: each one follows its length.

import type { Random } from '../../base/random.ts'

export const types = { A: 1, MX: 15, TXT: 16, AAAA: 28, HTTPS: 65 } as const

export interface DnsQuery {
  readonly name: string
  readonly type: number
  readonly dnssecOk: boolean
  /** Client cookie, followed by the server cookie. */
  readonly cookie: Uint8Array | undefined
  /** First three octets of the client's IPv4 address (RFC 7871). */
  readonly subnet: Uint8Array | undefined
}

/** Encodes queries with random letter case, as resolvers do against spoofing (DNS 0x20). */
export function encodeQueries(queries: readonly DnsQuery[], random: Random): Buffer {
  return Buffer.concat(queries.map(query => withLength(encodeQuery(query, random))))
}

function encodeQuery({ name, type, dnssecOk, cookie, subnet }: DnsQuery, random: Random): Buffer {
  const spelled = name.replace(/[a-z]/g, letter => (random.next() < 0.5 ? letter.toUpperCase() : letter))
  const labels = [...spelled.split('.'), ''].map(label => String.fromCharCode(label.length) + label)
  const options = [
    ...(cookie ? [words(10), withLength(cookie)] : []),
    ...(subnet ? [words(8), withLength(Buffer.of(0, 1, 24, 0, ...subnet))] : []),
  ]
  return Buffer.concat([
    words(0, 0, 1, 0, 0, 1),
    Buffer.from(labels.join(''), 'latin1'),
    words(type, 1),
    // The OPT record allows answers of 1232 octets.
    Buffer.of(0),
    words(41, 1232, 0, dnssecOk ? 0x8000 : 0),
    withLength(Buffer.concat(options)),
  ])
}

function words(...values: readonly number[]): Buffer {
  return Buffer.from(values.flatMap(value => [value >> 8, value & 255]))
}

function withLength(bytes: Uint8Array): Buffer {
  return Buffer.concat([words(bytes.length), bytes])
}
