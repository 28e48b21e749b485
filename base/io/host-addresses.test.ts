import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { realClock } from './clock.ts'
import { createHostResolver, queryDns } from './host-addresses.ts'
import { allocateSharedCache, SharedCache } from './threads/byte-cache.ts'

/** A value of `zone` is an address, the code of an error, or 'silent'. */
function twoThreads(t: TestContext) {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] })
  const clock = { ...realClock, now: () => Date.now() }
  const zone = { a: '192.0.2.1', aaaa: 'ENODATA', queries: 0 }
  const answer = async (value: string) => {
    zone.queries++
    if (value === 'silent') await new Promise<void>(resolve => clock.after(7000, resolve))
    if (/^\d/.test(value)) return [{ address: value, ttl: 60 }]
    throw Object.assign(new Error(value), { code: value })
  }
  const query = queryDns({ resolve4: () => answer(zone.a), resolve6: () => answer(zone.aaaa) }, clock)
  const memory = allocateSharedCache({ bytesMax: 65_536 })
  const thread = () => {
    const resolve = createHostResolver({ query, clock, shared: new SharedCache(memory) })
    return async () => (await resolve('origin.example')).join()
  }
  const pass = async (ms: number): Promise<void> => {
    await nextTurn()
    t.mock.timers.tick(ms)
    await nextTurn()
  }
  return { zone, one: thread(), other: thread(), pass }
}

test('a name is resolved once in its TTL, and ends when it is removed', async t => {
  const { zone, one, other, pass } = twoThreads(t)
  await Promise.all([one(), one()])
  zone.a = '192.0.2.2'
  await pass(59_000)
  assert.deepEqual([await other(), zone.queries], ['192.0.2.1', 2])
  await pass(1000)
  assert.equal(await one(), '192.0.2.2')
  zone.a = 'ENOTFOUND'
  await pass(60_000)
  await assert.rejects(one())
})

test('a pause of the resolver delays one request, and the address lasts for a day', async t => {
  const { zone, one, other, pass } = twoThreads(t)
  await one()
  zone.a = zone.aaaa = 'silent'
  await pass(60_000)
  assert.equal((await Promise.all([other(), pass(500)]))[0], '192.0.2.1')
  await pass(10_000)
  zone.a = zone.aaaa = 'ESERVFAIL'
  assert.equal(await one(), '192.0.2.1')
  await pass(86_400_000)
  await assert.rejects(one(), /ESERVFAIL/)
})

test('a family that gets no answer neither holds up the other nor loses its address', async t => {
  const { zone, one, pass } = twoThreads(t)
  zone.aaaa = 'silent'
  assert.equal((await Promise.all([one(), pass(500)]))[0], '192.0.2.1')
  Object.assign(zone, { a: 'ESERVFAIL', aaaa: '2001:db8::1' })
  await pass(60_000)
  assert.equal(await one(), '192.0.2.1,2001:db8::1')
})
