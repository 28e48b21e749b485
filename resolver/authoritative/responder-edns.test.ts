// EDNS options, rate limits and the answer cache of a responder.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { fromHex, toHex } from '../../base/bytes.ts'
import { createMeter, type Meter } from '../../base/meter.ts'
import { integerBelow, seededRandom } from '../../base/random.ts'
import type { ClientPrefix } from '../selection/client-subnet.ts'
import { prefixText } from '../selection/client-subnet.ts'
import { rcodes, types } from '../wire/codes.ts'
import { ednsOf, optionCodes, optRecord } from '../wire/edns.ts'
import { flagBits } from '../wire/header.ts'
import { decodeMessage, encodeMessage, type Message, rcodeOf } from '../wire/message.ts'
import { parseName } from '../wire/name.ts'
import { dataText } from '../wire/presentation.ts'
import type { EdnsOption } from '../wire/rdata.ts'
import { messageText } from '../wire/testing-message-text.ts'
import type { Transport } from './read-query.ts'
import { createResponder, type Respond, type ResponderOptions } from './responder.ts'

const client = { address: '192.0.2.1', port: 4711 }
const nowMs = 1_700_000_000_000
const clientCookie = fromHex('0102030405060708')!
const limit = { answersPerS: 5, prefixAnswersPerS: 100, slip: 2, buckets: 1024, seed: 1, now: () => nowMs }
const cookies = { secret: new Uint8Array(16), now: () => nowMs }

function responder(options: Partial<ResponderOptions> & { noCookies?: boolean } = {}): Respond {
  const servers = Array.from({ length: 4 }, (_, i) => ({
    name: `e-${i}`,
    address: { ipv4: `10.0.0.${i}`, ipv6: `fd00::${i}` },
  }))
  return createResponder({
    suffixes: ['inxt'],
    names: {
      site: label => (label === 'none' ? undefined : { contentCid: 'bafy', sequence: 1 }),
      serial: () => 1,
    },
    edges: { near: () => servers.map(({ address }) => address), servers: () => servers },
    meter: createMeter(),
    ...(!options.noCookies && { cookies }),
    ...options,
  })
}

interface TestQuery {
  name?: string
  type?: number
  flags?: number
  options?: EdnsOption[] | undefined
  udp?: number
  questions?: number
  dnssecOk?: boolean
  noEdns?: boolean
}

function packetOf(queried: TestQuery): Uint8Array {
  const { name = 'a.inxt', type = types.A, flags = 0, options = [], udp = 1232, questions = 1 } = queried
  const edns = { udpBytesMax: udp, version: 0, dnssecOk: queried.dnssecOk ?? false, rcodeHigh: 0, options }
  return encodeMessage({
    id: 7,
    flags,
    questions: Array.from({ length: questions }, () => ({ name: parseName(name), type, class: 1 })),
    answers: [],
    authorities: [],
    additionals: queried.noEdns ? [] : [optRecord(edns)],
  })
}

function send(respond: Respond, query: TestQuery, transport: Transport = 'udp'): Message & { bytes: number } {
  const bytes = respond(packetOf(query), client, transport)
  assert.ok(bytes, 'an answer')
  return { ...decodeMessage(bytes), bytes: bytes.length }
}

function optionsOf(message: Message): Map<number, string> {
  const edns = ednsOf(message.additionals)
  assert.ok(edns !== undefined && edns !== 'faulty')
  return new Map(edns.options.map(({ code, bytes }) => [code, toHex(bytes)]))
}

const cookie = (bytes: Uint8Array): EdnsOption => ({ code: optionCodes.cookie, bytes })

describe('cookies', () => {
  test('a client gets one that stays the same when returned', () => {
    const respond = responder()
    const got = optionsOf(send(respond, { options: [cookie(clientCookie)] })).get(optionCodes.cookie)!
    assert.equal(got.length, 48)
    assert.ok(got.startsWith(toHex(clientCookie)))
    const again = optionsOf(send(respond, { options: [cookie(fromHex(got)!)] })).get(optionCodes.cookie)
    assert.equal(again, got)
  })
  test('an invalid length is FORMERR, all valid ones are accepted', () => {
    for (const length of [0, 7, 9, 15, 41]) {
      const got = send(responder(), { options: [cookie(new Uint8Array(length))] })
      assert.deepEqual([rcodeOf(got), got.additionals.length], [rcodes.FORMERR, 1], `${length}`)
    }
    for (const length of [8, 16, 40]) {
      assert.equal(rcodeOf(send(responder(), { options: [cookie(new Uint8Array(length))] })), rcodes.NOERROR)
    }
  })
  test('a query may request only a cookie (RFC 7873 §5.4)', () => {
    const got = send(responder(), { questions: 0, options: [cookie(clientCookie)] })
    assert.deepEqual([rcodeOf(got), got.questions.length, got.flags & flagBits.AA], [rcodes.NOERROR, 0, 0])
    assert.equal(optionsOf(got).get(optionCodes.cookie)?.length, 48)
    const bare = responder()(packetOf({ questions: 0 }), client, 'udp')!
    assert.equal(bare[3]! & 0xf, rcodes.FORMERR, 'nothing asked at all')
  })
  test('are ignored without a secret', () => {
    const respond = responder({ noCookies: true })
    assert.equal(optionsOf(send(respond, { options: [cookie(clientCookie)] })).size, 0)
  })
})

describe('other options', () => {
  const words = [optionCodes.nsid, optionCodes.keepalive, optionCodes.padding, 4711]
  const options = words.map(code => ({ code, bytes: new Uint8Array(0) }))
  const nsid = Uint8Array.of(0x61, 0x62)
  const rows: [transport: Transport, said: number[]][] = [
    ['udp', [optionCodes.nsid]],
    ['tcp', [optionCodes.nsid, optionCodes.keepalive]],
    ['tls', [optionCodes.nsid, optionCodes.keepalive, optionCodes.padding]],
    ['https', [optionCodes.nsid, optionCodes.padding]],
  ]
  for (const [transport, values] of rows) {
    test(`over ${transport}`, () => {
      const respond = responder({ nsid, idleTimeoutMs: 12_345 })
      const got = send(respond, { options }, transport)
      assert.deepEqual([...optionsOf(got).keys()], values)
      assert.equal(optionsOf(got).get(optionCodes.nsid), '6162')
      assert.equal(optionsOf(got).get(optionCodes.keepalive), values.includes(11) ? '007b' : undefined)
      assert.equal(got.bytes % 468 === 0, values.includes(optionCodes.padding), `${got.bytes} octets`)
    })
  }
  test('NSID and padding are absent unless configured and requested', () => {
    const got = send(responder(), { options: [{ code: optionCodes.nsid, bytes: new Uint8Array(0) }] }, 'tls')
    assert.equal(optionsOf(got).size, 0)
  })
})

describe('client subnets', () => {
  const subnet = (hex: string): EdnsOption[] => [{ code: optionCodes.subnet, bytes: fromHex(hex)! }]
  const query: string[] = []
  const near = (_site: string, prefix: ClientPrefix): { ipv4: string }[] => {
    query.push(prefixText(prefix))
    return [{ ipv4: '10.0.0.1' }]
  }
  const scopeBits = (): number => 20
  const rows: [what: string, type: number, hex: string, told: string | undefined, scoped: string][] = [
    ['addresses of a site', types.A, '00011800c000ff', '192.0.255.0/24', '00011814c000ff'],
    ['no family', types.A, '00000000', '192.0.2.1/32', '00000000'],
    ['what is the same for all', types.TXT, '00011800c000ff', undefined, '00011800c000ff'],
  ]
  for (const [what, type, hex, sentSubnet, scoped] of rows) {
    test(what, () => {
      const respond = responder({ edges: { near, scopeBits, servers: () => [] } })
      query.length = 0
      const got = send(respond, { type, options: subnet(hex) })
      assert.deepEqual(query, sentSubnet === undefined ? [] : [sentSubnet])
      assert.equal(optionsOf(got).get(optionCodes.subnet), scoped)
    })
  }
  test('a malformed one is FORMERR', () => {
    const got = send(responder(), { options: subnet('00011801c000ff') })
    assert.equal(rcodeOf(got), rcodes.FORMERR)
  })
  test('can be ignored', () => {
    query.length = 0
    const places = { near, scopeBits, servers: () => [] }
    const got = send(responder({ edges: places, usesSubnets: false }), { options: subnet('00011800c000ff') })
    assert.deepEqual([query, optionsOf(got).size], [['192.0.2.1/32'], 0])
  })
})

test('a site has an HTTPS record only if its edges support TLS', () => {
  const texts = (options: Partial<ResponderOptions>): string => {
    const got = send(responder(options), { type: types.HTTPS, udp: 1232 })
    return got.answers.map(({ data }) => dataText(data, types.HTTPS)).join() || `${rcodeOf(got)}`
  }
  const places = { near: () => [{ ipv4: '10.0.0.1', httpsPort: 443 }], servers: () => [] }
  assert.equal(texts({ edges: places, alpn: ['h2'] }), '1 . alpn="h2" ipv4hint=10.0.0.1')
  assert.equal(texts({ edges: places }), '0')
  assert.equal(texts({ edges: { ...places, near: () => [] } }), '0')
  assert.equal(texts({ edges: { ...places, near: () => [] }, alpn: ['h2'] }), `${rcodes.SERVFAIL}`)
})

describe('rate limit', () => {
  const outcomes = (
    respond: Respond,
    query: TestQuery,
    transport: Transport = 'udp',
  ): Record<string, number> => {
    const counts: Record<string, number> = {}
    for (let i = 0; i < 50; i++) {
      const bytes = respond(packetOf(query), client, transport)
      const message = bytes && decodeMessage(bytes)
      const isCut = message !== undefined && (message.flags & flagBits.TC) !== 0
      const what = message === undefined ? 'silence' : isCut ? 'TC' : `${rcodeOf(message)}`
      counts[what] = (counts[what] ?? 0) + 1
    }
    return counts
  }
  for (const version of [undefined, () => 0]) {
    const way = version === undefined ? 'not cached' : 'cached'
    const limited = (meter: Meter = createMeter()): Respond =>
      responder({ limit, meter, ...(version && { version }) })
    test(`truncates every second answer over UDP, ${way}`, () => {
      const meter = createMeter()
      assert.deepEqual(outcomes(limited(meter), {}), { 0: 5, TC: 22, silence: 23 })
      const { 'dns.limit.drop': dropped, 'dns.limit.slip': slipped } = meter.read()
      assert.deepEqual([dropped, slipped], [23, 22])
    })
    test(`answers a client cookie with BADCOOKIE and exempts a returned one, ${way}`, () => {
      const respond = limited()
      const first = { options: [cookie(clientCookie)] }
      assert.deepEqual(outcomes(respond, first), { 0: 5, [rcodes.BADCOOKIE]: 22, silence: 23 })
      respond(packetOf(first), client, 'udp')
      const known = optionsOf(send(limited(), first)).get(optionCodes.cookie)!
      assert.deepEqual(outcomes(respond, { options: [cookie(fromHex(known)!)] }), { 0: 50 })
    })
    test(`exempts TCP, ${way}`, () => {
      assert.deepEqual(outcomes(limited(), {}, 'tcp'), { 0: 50 })
    })
  }
  test('random missing names count as one', () => {
    const respond = responder({ limit })
    let answers = 0
    for (let i = 0; i < 50; i++) {
      if (respond(packetOf({ name: `x${i}.none.inxt` }), client, 'udp') !== undefined) answers++
    }
    assert.equal(answers, 5 + 22)
  })
})

describe('a flood with a forged address', () => {
  const rows: [what: string, asked: (i: number) => TestQuery][] = [
    ['one name', () => ({ name: 'inxt', type: types.NS, udp: 4096 })],
    ['many names', i => ({ name: `a${i}.inxt`, type: types.TXT, noEdns: true })],
    ['random names', i => ({ name: `x${i}.none.inxt`, noEdns: true })],
    ['refused ones', i => ({ name: `x${i}.example`, udp: 4096 })],
    ['ANY', i => ({ name: `a${i}.inxt`, type: types.ANY, noEdns: true })],
  ]
  for (const [what, query] of rows) {
    test(`${what}: fewer than 1.5 octets for each`, () => {
      // Half a second at 10,000 queries a second, with the default limits.
      let clockMs = nowMs
      const now = (): number => clockMs
      const defaults = { answersPerS: 200, prefixAnswersPerS: 0, slip: 1, buckets: 65_536 }
      const bounds = { ...limit, now, ...defaults }
      const site = () => ({ contentCid: `b${'a'.repeat(58)}`, sequence: 1 })
      const names = { site: (label: string) => (label === 'none' ? undefined : site()), serial: () => 1 }
      const respond = responder({ limit: bounds, names })
      let received = 0
      let sent = 0
      for (let i = 0; i < 5000; i++) {
        clockMs += 0.1
        const packet = packetOf(query(i))
        received += packet.length
        sent += respond(packet, { address: `192.0.2.${i & 0xff}`, port: 53 }, 'udp')?.length ?? 0
      }
      assert.ok(sent / received < 1.5, `amplified ${(sent / received).toFixed(2)} times`)
    })
  }
})

test('answers with cached addresses equal others for every spelling, size and transport', () => {
  const random = seededRandom(7)
  const meter = createMeter()
  const [long, short] = [responder({ cacheMax: 0 }), responder({ meter })]
  const names = [
    'a.inxt',
    'b.inxt',
    'inxt',
    '_dnslink.a.inxt',
    'ns.inxt',
    'none.inxt',
    'e-1.ns.inxt',
    'x.example',
  ]
  const codes = [types.A, types.AAAA, types.TXT, types.NS, types.SOA, types.MX, types.ANY, 97, types.HTTPS]
  const pick = <T>(items: readonly T[]): T => items[integerBelow(random, items.length)]!
  const spell = (name: string): string =>
    [...name].map(letter => (random.next() < 0.3 ? letter.toUpperCase() : letter)).join('')
  for (let i = 0; i < 5000; i++) {
    const packet = packetOf({
      name: spell(pick(names)),
      type: pick(codes),
      flags: pick([0, flagBits.RD, flagBits.CD, flagBits.RD | flagBits.AD | flagBits.Z]),
      options: random.next() < 0.3 ? [cookie(clientCookie)] : [],
      udp: pick([0, 512, 600, 1232]),
      dnssecOk: random.next() < 0.5,
      noEdns: random.next() < 0.3,
    })
    packet[0] = integerBelow(random, 256)
    const transport = pick(['udp', 'udp', 'tcp', 'https'] as const)
    const [expected, got] = [long(packet, client, transport)!, short(packet, client, transport)!]
    assert.deepEqual(got, expected)
    const [query, { id, questions }] = [decodeMessage(packet), decodeMessage(got)]
    assert.deepEqual([id, questions], [query.id, query.questions], 'octet for octet')
  }
  const { 'dns.answerCache.hits': hits = 0 } = meter.read()
  assert.ok(hits > 200, `${hits} answers were cached`)
})

test('the next answer shows a publication and a change of the edges', () => {
  let contentCid = 'bafy1'
  let live = [{ ipv4: '10.0.0.1' }, { ipv4: '10.0.0.2' }]
  const names = { site: () => ({ contentCid, sequence: 1 }), serial: () => 1 }
  const respond = responder({ names, edges: { near: () => live, servers: () => [] } })
  const ask = (type: number): string => messageText(send(respond, { type }))
  for (let i = 0; i < 3; i++) {
    assert.match(ask(types.TXT), /bafy1/)
    assert.match(ask(types.A), /10\.0\.0\.1.*10\.0\.0\.2/s)
  }
  contentCid = 'bafy2'
  live = live.slice(0, 1)
  assert.match(ask(types.TXT), /bafy2/)
  assert.doesNotMatch(ask(types.A), /10\.0\.0\.2/)
})
