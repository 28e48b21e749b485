import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import {
  allocateLimitTables,
  type LimitOptions,
  type LimitResult,
  limitKeyOf,
  ResponseRateLimit,
} from './response-rate-limit.ts'

const address = parseIpv4('192.0.2.1')!
const name = limitKeyOf(0, '\x01a\x07example')
const other = limitKeyOf(0, '\x01b\x07example')

function createLimiter(options: LimitOptions): Pick<ResponseRateLimit, 'check'> {
  const limit = new ResponseRateLimit(options)
  return { check: (address, limitKey) => limit.check(address, limitKey) }
}

function limiter(nowMs: () => number, options: Partial<LimitOptions> = {}) {
  return createLimiter({
    answersPerS: 10,
    prefixAnswersPerS: 0,
    slip: 2,
    buckets: 1024,
    seed: 4711,
    now: nowMs,
    ...options,
  })
}

function countResults(count: number, check: () => LimitResult): Record<string, number> {
  const counts: Record<string, number> = { send: 0, slip: 0, drop: 0 }
  for (let i = 0; i < count; i++) {
    const result = check()
    counts[result] = (counts[result] ?? 0) + 1
  }
  return counts
}

test('sends a burst of one second, then truncates every second answer', () => {
  const { check } = limiter(() => 1000)
  assert.deepEqual(
    countResults(60, () => check(address, name)),
    { send: 10, slip: 25, drop: 25 },
  )
})

test('then sends at the rate', () => {
  let nowMs = 1000
  const { check } = limiter(() => nowMs)
  countResults(60, () => check(address, name))
  const later = countResults(1000, () => {
    nowMs += 10
    return check(address, name)
  })
  assert.ok(Math.abs(later.send! - 100) <= 1, `${later.send} answers in ten seconds at 10/s`)
  nowMs += 60_000
  assert.equal(countResults(60, () => check(address, name)).send, 10, 'no more than a burst is saved up')
  nowMs -= 30_000
  assert.equal(countResults(60, () => check(address, name)).send, 0, 'a clock that goes back fills nothing')
})

test('applies changed rates at once', () => {
  const options = { answersPerS: 0, prefixAnswersPerS: 0, slip: 0, buckets: 1024, seed: 1, now: () => 1000 }
  const { check } = createLimiter(options)
  const sent = (): number | undefined => countResults(50, () => check(address, name)).send
  assert.equal(sent(), 50)
  Object.assign(options, { answersPerS: 10 })
  assert.equal(sent(), 10)
})

test('slip 0 drops all, slip 1 truncates all, rate 0 sends all', () => {
  const count = (options: Partial<LimitOptions>): Record<LimitResult, number> => {
    const { check } = limiter(() => 1000, options)
    return countResults(50, () => check(address, name))
  }
  assert.deepEqual(count({ slip: 0 }), { send: 10, slip: 0, drop: 40 })
  assert.deepEqual(count({ slip: 1 }), { send: 10, slip: 40, drop: 0 })
  assert.deepEqual(count({ answersPerS: 0 }), { send: 50, slip: 0, drop: 0 })
})

test('counts per network and name', () => {
  const rows: [who: string, asked: number, sent: number][] = [
    ['192.0.2.1', name, 10],
    ['192.0.2.200', name, 0],
    ['192.0.2.200', other, 10],
    ['192.0.3.1', name, 10],
    ['2001:db8:0:aa00::1', name, 10],
    ['2001:db8:0:aaff:1::', name, 0],
    ['2001:db8:0:ab00::1', name, 10],
  ]
  const { check } = limiter(() => 1000)
  for (const [who, queried, sent] of rows) {
    const octets = parseIpv4(who) ?? parseIpv6(who)!
    assert.equal(countResults(10, () => check(octets, queried)).send, sent, `${who} ${queried}`)
  }
})

test('limits all names of a network together', () => {
  const { check } = limiter(() => 1000, { prefixAnswersPerS: 50 })
  let i = 0
  assert.equal(countResults(1000, () => check(address, limitKeyOf(0, `name ${i++}`))).send, 50)
})

test('a flood of prefixes does not lift the limit of an active client', () => {
  let nowMs = 1000
  const { check } = limiter(() => nowMs, { buckets: 64 })
  let sent = 0
  for (let i = 0; i < 10_000; i++) {
    nowMs++
    check(Uint8Array.of(10, i >>> 8, i & 0xff, 1), name)
    // The oldest bucket is evicted first, so an active client keeps its bucket.
    if (check(address, name) === 'send') sent++
  }
  assert.ok(sent <= 10 + 100 + 1, `${sent} answers in ten seconds at 10/s`)
})

test('a clock that jumps grants at most one burst', () => {
  let nowMs = 1_700_000_000_000
  const { check } = limiter(() => nowMs, { buckets: 4 })
  const burst = (): number => countResults(60, () => check(address, name)).send!
  assert.equal(burst(), 10)
  nowMs += 365 * 86_400_000
  assert.equal(burst(), 10, 'a year ahead is one burst')
  nowMs -= 365 * 86_400_000
  assert.equal(burst(), 0, 'back again is none')
  // With four slots, entries from the future would never be evicted.
  const flood = [1, 2, 3].map(i => Uint8Array.of(10, 0, i, 1))
  let sent = 0
  for (let i = 0; i < 300; i++) if (check(flood[i % 3]!, other) === 'send') sent++
  assert.equal(sent, 30)
})

test('loopback addresses have no limit', () => {
  for (const [text, isLimited] of [
    ['127.0.0.1', false],
    ['127.9.9.9', false],
    ['::1', false],
    ['::ffff:127.0.0.1', false],
    ['::2', true],
    ['::ffff:192.0.2.1', true],
    ['128.0.0.1', true],
  ] as const) {
    const { check } = limiter(() => 1000)
    const octets = parseIpv4(text) ?? parseIpv6(text)!
    assert.equal(countResults(50, () => check(octets, name))['send'], isLimited ? 10 : 50, text)
  }
})

test('a large resolver may ask for many names, and a flood gets only small answers until it ends', () => {
  let nowMs = 0
  const { check } = limiter(() => nowMs, { buckets: 65_536 })
  const query = (perS: number, seconds: number): Record<string, number> =>
    countResults(perS * seconds, () => {
      nowMs += 1000 / perS
      return check(address, limitKeyOf(0, `name ${nowMs}`))
    })
  assert.deepEqual(query(1500, 3), { send: 4500, slip: 0, drop: 0 })
  const { send = 0, small = 0 } = query(10_000, 3)
  assert.ok(send < 700 && send + small === 30_000, `${send} large answers`)
  nowMs += 1500
  assert.deepEqual(query(1500, 1), { send: 1500, slip: 0, drop: 0 })
})

test('limiters with the same tables have one limit, whenever they were created', () => {
  let nowMs = 5000
  const tables = allocateLimitTables(1024)
  const first = limiter(() => nowMs, { tables })
  nowMs += 60_000
  const both = [first, limiter(() => nowMs, { tables })]
  let turn = 0
  const sent = () => countResults(100, () => both[turn++ % 2]!.check(address, name))['send']
  assert.equal(sent(), 10)
  nowMs += 500
  assert.equal(sent(), 5)
})
