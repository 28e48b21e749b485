// The answers that are ready equal those that are built anew: two servers, one without a cache, get the same random
// queries, most of them more than once.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createMeter } from '../../base/meter.ts'
import { integerBelow, seededRandom } from '../../base/random.ts'
import { optRecord } from '../wire/edns.ts'
import { decodeMessage, encodeMessage } from '../wire/message.ts'
import { parseName } from '../wire/name.ts'
import { createZone } from '../zone/build-zone.ts'
import { readZone } from '../zone/parse-zone-file.ts'
import { createResponder, type Respond } from './responder.ts'

const queries = 8000
const names = [
  'example.com',
  'a.example.com',
  'A.Example.com',
  'x.w.example.com',
  'long.example.com',
  's.inxt',
]
const typeCodes = [1, 16, 28, 6, 255]
const options = [
  [],
  [{ code: 10, bytes: new Uint8Array(8) }],
  [{ code: 3, bytes: new Uint8Array() }],
  [{ code: 8, bytes: Uint8Array.of(0, 1, 24, 0, 192, 0, 2) }],
]
const text = `$ORIGIN example.com.
$TTL 60
@ SOA ns hostmaster 1 7200 3600 1209600 60
@ NS ns
ns A 192.0.2.53
a A 192.0.2.1
a TXT "text"
*.w A 192.0.2.2
long TXT ${'"0123456789012345678901234567890123456789" '.repeat(20)}
`

function server(cacheMax: number, meter = createMeter()): Respond {
  const apex = parseName('example.com')
  const zones = [createZone(readZone(text, apex).records, apex)]
  return createResponder({
    suffixes: ['inxt'],
    version: () => 0,
    zones: () => zones,
    cacheMax,
    meter,
    names: {
      site: label => (label === 's' ? { contentCid: 'bafy', sequence: 1 } : undefined),
      serial: () => 1,
    },
    edges: { near: (_site, { octets }) => [{ ipv4: `192.0.2.${octets[0]}` }], servers: () => [] },
    cookies: { secret: new Uint8Array(16), now: () => 1_700_000_000_000 },
    nsid: new Uint8Array(3),
  })
}

/** The spelling of the first question decides how well names are compressed, so content is compared, not octets. */
function contentOf(answer: Uint8Array): string {
  return JSON.stringify(decodeMessage(answer)).toLowerCase()
}

test(`${queries} queries with and without a cache`, () => {
  const random = seededRandom(7)
  const pick = <T>(items: readonly T[]): T => items[integerBelow(random, items.length)]!
  const meter = createMeter()
  const [ready, built] = [server(1000, meter), server(0)]
  for (let i = 0; i < queries; i++) {
    const edns = { udpBytesMax: pick([512, 1232]), version: 0, dnssecOk: random.next() < 0.2, rcodeHigh: 0 }
    const packet = encodeMessage({
      id: integerBelow(random, 0x1_0000),
      flags: pick([0, 0x100, 0x10]),
      questions: [{ name: parseName(pick(names)), type: pick(typeCodes), class: 1 }],
      answers: [],
      authorities: [],
      additionals: random.next() < 0.5 ? [optRecord({ ...edns, options: pick(options) })] : [],
    })
    const client = { address: pick(['10.0.0.1', '20.0.0.1']), port: 4711 }
    const transport = pick(['udp', 'udp', 'udp', 'tcp', 'https'] as const)
    const [a, b] = [ready, built].map(respond => contentOf(respond(packet, client, transport)!))
    assert.equal(a, b, Buffer.from(packet).toString('hex'))
  }
  assert.ok(meter.read()['dns.answerCache.hits']! > queries / 2, 'most answers were ready')
})
