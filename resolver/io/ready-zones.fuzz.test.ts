// Answers that the add-on finds in a zone have the octets of those from the responder: random questions about names
// that exist, are missing, or are answered by others, in every spelling and with every form of EDNS.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { integerBelow, seededRandom } from '../../base/random.ts'
import { createServerCookies } from '../authoritative/cookie.ts'
import { createResponder } from '../authoritative/responder.ts'
import { signingKey } from '../dnssec/dnskey.ts'
import { recordsOf } from '../dnssec/rrsig.ts'
import { defaultPlan, signZone } from '../dnssec/sign-zone.ts'
import { parseType, types } from '../wire/codes.ts'
import { optRecord } from '../wire/edns.ts'
import { encodeMessage } from '../wire/message.ts'
import { parseName } from '../wire/name.ts'
import { createZone } from '../zone/build-zone.ts'
import { readZone } from '../zone/parse-zone-file.ts'
import { createUnavailableZone, type Zone } from '../zone/zone.ts'
import { nativeUdp } from './native-udp.ts'
import { createReadyTable } from './ready-answers.ts'

const text = `@ SOA ns hostmaster 1 7200 3600 1209600 60
@ NS ns
@ A 192.0.2.1
@ MX 10 a
@ MX 20 a.b
@ MX 30 A.b
ns A 192.0.2.53
a A 192.0.2.2
a A 192.0.2.3
a 5 AAAA 2001:db8::1
A TXT "one" "two"
_s._tcp.a SRV 1 2 53 a
Upper.B A 192.0.2.4
p PTR other.test.
q PTR a
q PTR a.test.
r PTR a
many TXT ${'"0123456789012345678901234567890123456789" '.repeat(12)}
*.w A 192.0.2.5
c CNAME a
d DNAME a
cut NS ns.cut
ns.cut A 192.0.2.6
not A 192.0.2.7
`
const apexes = ['example', 'sub.example', 'unsigned.test', 'not.example', 'lost.example']
const labels = 'a ns c d p q r x.w cut ns.cut many not lost sub none x.ns hostmaster b x.none'.split(' ')
const typeCodes = [
  ...'A AAAA TXT NS SOA MX CNAME PTR DS NSEC RRSIG ANY'.split(' ').map(type => parseType(type)!),
  999,
]
const existing = [
  ...(['', 'a.', 'A.', 'ns.', 'uPPER.b.', 'not.'] as const).map(name => [name, types.A] as const),
  ['a.', types.AAAA] as const,
  ['_S._tcp.a.', types.SRV] as const,
  ...(['p.', 'q.', 'r.'] as const).map(name => [name, types.PTR] as const),
]

function zoneOf(name: string): Zone {
  const apex = parseName(name)
  if (name === 'lost.example') return createUnavailableZone(apex)
  const ttl = name === 'sub.example' ? 30 : 90
  const { records } = readZone(`$ORIGIN ${name}.\n$TTL ${ttl}\n${text}`, apex)
  if (name !== 'example') return createZone(records, apex)
  const key = signingKey(apex, true, 15, new Uint8Array(32).fill(7))
  const keys = [{ key, isPublished: true, signsKeys: true, signsZone: true, isWanted: false }]
  const plan = { ...defaultPlan, apex, keys, hasDigest: false }
  const sets = signZone(records, plan, 1_700_000_000, seededRandom(1))
  return createZone(
    sets.flatMap(set => recordsOf(set, 1)),
    apex,
  )
}

const addOn = nativeUdp(silentLog)
const client = { address: '192.0.2.1', port: 4711, octets: Uint8Array.of(192, 0, 2, 1) }

test('equal those of the responder', { skip: addOn === undefined }, () => {
  const all = apexes.map(zoneOf)
  let zones = all
  const table = createReadyTable(silentLog)!
  const meters = [createMeter(), createMeter()] as const
  const common = { suffixes: [], zones: () => zones, names: { site: () => undefined, serial: () => 1 } }
  let now = 1_700_000_000_000
  const cookies = { secret: new Uint8Array(16).fill(3), now: () => now }
  const own = createServerCookies(cookies)
  const edges = { near: () => [], servers: () => [] }
  createResponder({ ...common, edges, cookies, meter: meters[0], ready: table })
  const respond = createResponder({ ...common, edges, cookies, meter: meters[1], cacheMax: 0 })
  const random = seededRandom(11)
  const pick = <T>(items: readonly T[]): T => items[integerBelow(random, items.length)]!
  const output = new Uint8Array(512)
  let found = 0
  let withCookie = 0
  let cookie: Uint8Array = new Uint8Array(8)
  const asked = 3000
  for (let i = 0; i < asked; i++) {
    if (i % 100 === 0) cookie = own.verify(new Uint8Array(8).fill(i), client.octets).reply
    // A zone comes or goes.
    if (i % 500 === 0) zones = all.filter((_, at) => at === 0 || random.next() < 0.7)
    const above = pick([...apexes, 'b.example', 'org'])
    const [below, type] = random.next() < 0.6 ? pick(existing) : [`${pick(labels)}.`, pick(typeCodes)]
    const name = parseName(`${below}${random.next() < 0.2 ? above.toUpperCase() : above}`)
    const flags =
      integerBelow(random, 2) * 0x100 + integerBelow(random, 4) * 0x10 + integerBelow(random, 2) * 0x600
    const edns = { udpBytesMax: pick([100, 512, 4096]), version: Number(random.next() < 0.05), rcodeHigh: 0 }
    now += integerBelow(random, 40_000)
    const options = pick([
      [],
      [],
      [{ code: 10, bytes: cookie }],
      [{ code: 10, bytes: cookie.subarray(0, 8) }],
    ])
    const packet = encodeMessage({
      id: integerBelow(random, 65_536),
      flags,
      answers: [],
      authorities: [],
      questions: [{ name, type, class: random.next() < 0.05 ? 3 : 1 }],
      additionals:
        random.next() < 0.5 ? [optRecord({ ...edns, dnssecOk: random.next() < 0.5, options })] : [],
    })
    if (random.next() < 0.05) packet[integerBelow(random, packet.length)] = integerBelow(random, 256)
    const cut = random.next() < 0.02 ? packet.subarray(0, integerBelow(random, packet.length)) : packet
    table.permit()
    const bytes = addOn!.find(table.native!, cut, client.octets, output)
    if (bytes === 0) continue
    found++
    if (options.length > 0) withCookie++
    assert.deepEqual(
      output.subarray(0, bytes),
      Uint8Array.from(respond(cut, client, 'udp')!),
      `${below}${above} ${i}`,
    )
  }
  assert.ok(found > asked / 3 && withCookie > asked / 10, `${found} were found, ${withCookie} with a cookie`)
  table.countSent()
  assert.deepEqual(meters[0].read(), meters[1].read(), 'both count the same')
})

test('count for the rate limit of the responder', { skip: addOn === undefined }, () => {
  const table = createReadyTable(silentLog)!
  const zones = [zoneOf('unsigned.test')]
  const limit = { answersPerS: 7, prefixAnswersPerS: 50, slip: 0, buckets: 64, seed: 7, now: () => 1000 }
  const respond = createResponder({
    suffixes: [],
    zones: () => zones,
    names: { site: () => undefined, serial: () => 1 },
    edges: { near: () => [], servers: () => [] },
    meter: createMeter(),
    ready: table,
    limit,
  })
  const questions = [{ name: parseName('A.unsigned.test'), type: types.A, class: 1 }]
  const packet = encodeMessage({ id: 1, flags: 0, questions, answers: [], authorities: [], additionals: [] })
  let [found, sent] = [0, 0]
  for (let i = 0; i < 20; i++) {
    table.permit()
    const isFound = i % 2 === 0 && addOn!.find(table.native!, packet, client.octets, new Uint8Array(512)) > 0
    if (isFound) found++
    if (isFound || respond(packet, client, 'udp') !== undefined) sent++
  }
  assert.deepEqual([found, sent], [4, 7])
})
