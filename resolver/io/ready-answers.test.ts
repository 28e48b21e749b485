// Answers from the add-on's table equal those of the responder, and count for the same rate limit.

import assert from 'node:assert/strict'
import { suite, test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { parseIpv4 } from '../../base/ip-address.ts'
import { createMeter } from '../../base/meter.ts'
import { integerBelow, seededRandom } from '../../base/random.ts'
import { createResponder } from '../authoritative/responder.ts'
import { createLimiter, type LimitOptions } from '../authoritative/response-rate-limit.ts'
import { createHotAnswers } from '../recursive/encoded-answer-cache.ts'
import { optRecord } from '../wire/edns.ts'
import { encodeMessage } from '../wire/message.ts'
import { parseName } from '../wire/name.ts'
import type { EdnsOption } from '../wire/rdata.ts'
import { nativeUdp } from './native-udp.ts'
import { createReadyTable, type ReadyTable, type ReadyTableOptions } from './ready-answers.ts'

const addOn = nativeUdp(silentLog)
const output = new Uint8Array(512)

function tableOf(options?: ReadyTableOptions): ReadyTable {
  return createReadyTable(silentLog, options)!
}

/** What a socket would send by itself to `address`. */
function sentFrom(table: ReadyTable, packet: Uint8Array, address = '192.0.2.1'): Uint8Array | undefined {
  table.permit()
  const bytes = addOn!.find(table.native!, packet, parseIpv4(address)!, output)
  return bytes === 0 ? undefined : output.slice(0, bytes)
}

function query(
  name: string,
  type: number,
  id = 1,
  dnssecOk?: boolean,
  options: EdnsOption[] = [],
): Uint8Array {
  const edns = { udpBytesMax: 1232, version: 0, rcodeHigh: 0, options }
  return encodeMessage({
    id,
    flags: id % 2 === 0 ? 0x100 : 0,
    answers: [],
    authorities: [],
    questions: [{ name: parseName(name), type, class: 1 }],
    additionals: dnssecOk === undefined ? [] : [optRecord({ ...edns, dnssecOk })],
  })
}

function limitOf(options: Partial<LimitOptions> = {}): LimitOptions {
  const rates = { answersPerS: 5, prefixAnswersPerS: 50, slip: 0 }
  return { ...rates, buckets: 64, seed: 7, now: () => 1000, ...options }
}

const state = { contentCid: 'bafy1', version: 1 }

function responder(ready?: ReadyTable, limit?: LimitOptions) {
  const meter = createMeter()
  const respond = createResponder({
    suffixes: ['inxt'],
    meter,
    ready,
    version: () => state.version,
    names: {
      site: label => (label < 'n' ? { contentCid: state.contentCid, sequence: 1 } : undefined),
      serial: () => state.version,
    },
    edges: { near: () => [], servers: () => [{ name: 'e-1', address: { ipv4: '10.0.0.1' } }] },
    cookies: { secret: new Uint8Array(16), now: () => 1_700_000_000_000 },
    ...(limit && { limit }),
  })
  const client = { address: '192.0.2.1', port: 4711 }
  const copyOf = (answer: Uint8Array | undefined) => answer && Uint8Array.from(answer)
  return { meter, respond: (packet: Uint8Array) => copyOf(respond(packet, client, 'udp')) }
}

suite('answers that are ready', { skip: addOn === undefined }, () => {
  test('are nearly all that a resolver repeats', () => {
    const table = tableOf({ places: 1024 })
    const hot = createHotAnswers(1024, table, () => {})
    const packets = Array.from({ length: 600 }, (_, i) => query(`n${i}.example`, 1, 2))
    const life = { now: 1000, ttlS: 60, transport: 'udp' } as const
    const askAll = () =>
      packets.filter(packet => {
        if (sentFrom(table, packet, '127.0.0.1') !== undefined) return true
        hot.add(packet, packet, packet, { dnssecOk: false, rcode: 0, options: [] }, life)
        return false
      }).length
    assert.deepEqual([askAll(), askAll()], [0, 0])
    const found = askAll()
    assert.ok(found >= 595, `${found} of 600`)
  })

  test('equal those of the responder', () => {
    const random = seededRandom(3)
    const table = tableOf({ places: 256 })
    const [own, plain] = [responder(table), responder()]
    let found = 0
    for (let i = 0; i < 2000; i++) {
      if (i % 500 === 499) state.contentCid = `bafy${++state.version}`
      const name = ['inxt', 'a.inxt', '_dnslink.b.inxt', '_dnslink.C.inxt', 'zz.inxt', 'org'][
        integerBelow(random, 6)
      ]!
      const type = [2, 6, 16, 28][integerBelow(random, 4)]!
      const packet = query(
        name,
        type,
        integerBelow(random, 65_536),
        [undefined, false, true][integerBelow(random, 3)],
      )
      const ready = sentFrom(table, packet)
      const expected = plain.respond(packet)
      if (ready !== undefined) {
        found++
        assert.deepEqual(ready, expected, `${name} ${type}`)
      } else assert.deepEqual(own.respond(packet), expected)
    }
    assert.ok(found > 400, `${found} were ready`)
    table.countSent()
    assert.equal(own.meter.read()['dns.query.udp'], 2000, 'each is counted once')
    assert.deepEqual(own.meter.read()['dns.type.TXT'], plain.meter.read()['dns.type.TXT'])
  })

  test('are as many as the rate limit allows, together with the others', () => {
    const packet = query('_dnslink.a.inxt', 16)
    for (const [answersPerS, prefixAnswersPerS] of [
      [5, 50],
      [50, 7],
      [0, 9],
      [9, 0],
    ] as const) {
      const limit = limitOf({ answersPerS, prefixAnswersPerS })
      const table = tableOf()
      const { respond } = responder(table, limit)
      let sent = 0
      for (let i = 0; i < 30; i++) if ((sentFrom(table, packet) ?? respond(packet)) !== undefined) sent++
      assert.equal(sent, Math.min(answersPerS || 99, prefixAnswersPerS || 99))
      assert.ok(sentFrom(table, packet, '127.0.0.1'), 'this machine has no limit')
      assert.ok(sentFrom(table, packet, '198.51.100.1'), 'nor has another network used its own')
    }
  })

  test('take tokens from the buckets of the limiter', () => {
    const random = seededRandom(9)
    let now = 1000
    const limit = limitOf({ answersPerS: 40, prefixAnswersPerS: 230, floodQueriesPerS: 120, now: () => now })
    const table = tableOf()
    const [shared, alone] = [createLimiter(limit), createLimiter(limit)]
    table.connect({ check() {}, onSent() {}, limiter: shared })
    const packets = [1, 2, 3].map(limitKey => {
      const packet = query(`n${limitKey}.inxt`, 16)
      // A flood does not get the last one, which is large.
      const answer = limitKey === 3 ? new Uint8Array(2 * packet.length) : packet
      table.set(packet, answer, { group: table, limitKey })
      return packet
    })
    const counts: Record<string, number> = {}
    for (let i = 0; i < 3000; i++) {
      now += integerBelow(random, 2)
      const address = `10.0.${integerBelow(random, 8)}.1`
      const limitKey = 1 + integerBelow(random, 3)
      const octets = parseIpv4(address)!
      const isReady = sentFrom(table, packets[limitKey - 1]!, address) !== undefined
      const expected = alone.check(octets, limitKey)
      if (!isReady) assert.equal(shared.check(octets, limitKey), expected, `query ${i}`)
      else assert.ok(expected === 'send' || (expected === 'small' && limitKey < 3), `query ${i}: ${expected}`)
      counts[`${isReady} ${expected}`] = (counts[`${isReady} ${expected}`] ?? 0) + 1
    }
    for (const kind of ['true send', 'true small', 'false small', 'false drop'])
      assert.ok(counts[kind]! > 20, `${kind}: ${counts[kind]}`)
  })

  test('with a cookie are for one client, without a limit if the cookie is that of the server', () => {
    const table = tableOf()
    const { respond } = responder(table, limitOf({ answersPerS: 10 }))
    const asking = (cookie: Uint8Array) =>
      query('_dnslink.a.inxt', 16, 1, false, [{ code: 10, bytes: cookie }])
    const first = asking(new Uint8Array(8))
    const cookie = respond(first)!.slice(-24)
    const count = (packet: Uint8Array): number => {
      let sent = 0
      for (let i = 0; i < 40; i++) {
        const ready = sentFrom(table, packet)
        if (ready !== undefined) assert.deepEqual(ready, respond(packet))
        if (ready !== undefined) sent++
        else respond(packet)
      }
      return sent
    }
    const known = asking(cookie)
    assert.ok(count(known) > 30)
    assert.equal(sentFrom(table, known, '198.51.100.7'), undefined, 'another client')
    assert.equal(sentFrom(table, known, '192.0.2.2'), undefined, 'another client of the network')
    assert.ok(count(first) < 10, 'a client that has no cookie of this server is limited')
  })

  test('end with a change, with their time, and while the table is off', () => {
    let isOn = true
    const table = tableOf({ isOn: () => isOn, isLoopbackOnly: true })
    const { respond } = responder(table)
    const packet = query('_dnslink.a.inxt', 16)
    const isReady = (address = '127.0.0.1') => sentFrom(table, packet, address) !== undefined
    const ask = () => {
      // The second answer is cached, and the third one ready.
      for (let time = 1; time <= 3; time++) respond(packet)
    }
    ask()
    assert.ok(isReady())
    assert.ok(!isReady('192.0.2.1'), 'other machines pass through the responder')
    state.version++
    assert.ok(!isReady(), 'a new version')
    ask()
    assert.ok(isReady())
    isOn = false
    assert.ok(!isReady())
    isOn = true
    assert.ok(!isReady(), 'what was there before is forgotten')
    const group = {}
    table.set(packet, packet, { group, lifeMs: 0 })
    assert.ok(!isReady())
    const answer = Uint8Array.of(0, 0, 0, 0, 0, 9, 0, 0, 0, 2, 1)
    table.set(packet, answer, { group, ttlsAt: [2, 6], ageMs: 3900 })
    assert.deepEqual(sentFrom(table, packet, '127.0.0.1'), Uint8Array.of(0, 1, 0, 0, 0, 6, 0, 0, 0, 0, 1))
  })
})
