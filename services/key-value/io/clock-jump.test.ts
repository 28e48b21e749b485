// Values with an expiry, and tombstones, while the clock is a year ahead.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as v from 'valibot'
import { utf8 } from '../../../base/bytes.ts'
import { ClockHistory, savedClockHistory } from '../../../base/clock-history.ts'
import { FairShare } from '../../../base/limits/fair-share.ts'
import { EmbeddedEngine } from '../embedded/embedded-engine.ts'
import { fixedAccount } from '../store-accounts.ts'
import { openSqliteStore } from './sqlite-store.ts'

const dayMs = 86_400_000
const expiring = { value: utf8('x'.repeat(600)), metadata: undefined, expiresAt: 7 * dayMs }

function createClock() {
  const time = { steady: dayMs, errorMs: 0 }
  const now = (): number => time.steady + time.errorMs
  return { time, now, clockHistory: new ClockHistory(() => time.steady, now) }
}

test('values.sqlite hides what seems expired, and sweeps it only after a day', async t => {
  const { time, ...clock } = createClock()
  const file = { path: ':memory:', bytesMax: 1e7, siteBytesMax: 1e6, onBroken() {} }
  const store = await openSqliteStore({ ...file, ...clock })
  t.after(() => store.close())
  await store.put('site', 'value', { ...expiring, version: 1 })
  await store.put('site', 'tombstone', { ...expiring, value: undefined, version: 1 })
  const count = (): number => store.list('site', { prefix: '', after: '', countMax: 9 }).length
  const countAfterJump = async (lastsMs: number): Promise<number> => {
    time.errorMs = 365 * dayMs
    clock.clockHistory.jumpCount()
    time.steady += lastsMs
    for (let version = 1; version <= 100; version++) await store.put('other', 'a', { ...expiring, version })
    assert.equal(count(), 0)
    time.errorMs = 0
    return count()
  }
  assert.deepEqual([await countAfterJump(100_000), await countAfterJump(dayMs)], [2, 0])
})

test('a full space of values.sqlite deletes no hidden value, and has all its room after downtime', async t => {
  const { time, ...clock } = createClock()
  const file = { path: ':memory:', bytesMax: 1e7, siteBytesMax: 1000, onBroken() {} }
  const store = await openSqliteStore({ ...file, ...clock })
  t.after(() => store.close())
  const put = async (site: string, key: string, expiresAt?: number) =>
    store.put(site, key, { ...expiring, expiresAt, version: 1 })
  for (const site of ['full', 'other', 'full responses']) await put(site, 'old', 7 * dayMs)
  const saved = clock.clockHistory.saved()
  time.errorMs = 365 * dayMs
  clock.clockHistory.restore(saved)
  await put('full', 'brief', clock.now() + 1000)
  time.steady += 1000
  await put('full', 'new')
  for (const key of ['more', 'old']) await assert.rejects(put('full', key), { code: 'store/full' })
  time.errorMs = 0
  assert.ok(store.get('full', 'old') && store.get('other', 'old'))
  assert.equal(store.get('full responses', 'old'), undefined)
  await assert.rejects(put('other', 'new'), { code: 'store/full' })
})

async function openEngine() {
  const { time, ...clock } = createClock()
  const rest = { memory: new FairShare(1e6), random: Math.random, onBug: assert.ifError, space: 'site' }
  const engine = await EmbeddedEngine.open({ ...clock, ...rest, account: fixedAccount(1000) }, [])
  await engine.run({ kind: 'put', key: 'first', ...expiring })
  return { time, engine, history: clock.clockHistory }
}

test('a snapshot and a full store keep the values during a jump, and expired ones make room afterwards', async () => {
  const { time, engine } = await openEngine()
  time.errorMs = 365 * dayMs
  await engine.snapshot()
  await assert.rejects(engine.run({ kind: 'put', key: 'second', ...expiring }), { code: 'store/full' })
  time.errorMs = 0
  assert.ok(await engine.get('site', 'first'))
  time.steady = 8 * dayMs
  await assert.doesNotReject(engine.run({ kind: 'put', key: 'third', ...expiring }))
})

test('a jump outlasts a restart, and counts after a day or when another clock confirms it', async () => {
  for (const isConfirmed of [true, false]) {
    const { time, engine, history } = await openEngine()
    time.errorMs = 365 * dayMs
    const saved = v.parse(savedClockHistory, history.saved())
    time.steady += 100_000
    history.restore(saved)
    assert.ok(await engine.get('site', 'first'))
    if (isConfirmed) history.confirm()
    else time.steady += dayMs
    assert.equal(await engine.get('site', 'first'), undefined)
  }
})

test('a start with a wrong date hides values, which return unless they were deleted', async () => {
  for (const isDeleted of [true, false]) {
    const { time, engine, history } = await openEngine()
    const saved = history.saved()
    time.errorMs = 365 * dayMs
    history.restore(saved)
    assert.equal(await engine.get('site', 'first'), undefined)
    if (isDeleted) await engine.change('site', 'first', () => undefined)
    time.errorMs = 0
    assert.equal((await engine.get('site', 'first')) === undefined, isDeleted)
  }
})

test('hidden values take no room and outlast a full store, and count again when they return', async () => {
  const { time, engine, history } = await openEngine()
  const put = (key: string) => engine.run({ kind: 'put', key, ...expiring, expiresAt: undefined })
  const saved = history.saved()
  time.errorMs = 365 * dayMs
  history.restore(saved)
  await put('second')
  await assert.rejects(put('third'), { code: 'store/full' })
  time.errorMs = 30 * dayMs
  await assert.rejects(put('third'), { code: 'store/full' })
  await engine.run({ kind: 'delete', key: 'second' })
  for (const errorMs of [dayMs, 0]) {
    time.errorMs = errorMs
    await assert.rejects(put('third'), { code: 'store/full' })
    assert.ok(await engine.get('site', 'first'))
  }
})
