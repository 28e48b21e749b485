// The keys of a real Redis expire by the system clock, also those that release 0.7.0 has hidden or postponed.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { RedisEngine } from '../../features/stores/service/io/redis-engine.ts'
import { toolsMissing, valkeyProgram } from '../tools.ts'
import { ShiftedStore } from './shifted-store.ts'

const redis = process.env['INXT_TEST_ENGINE'] ?? 'auto'
const skip = toolsMissing('redis-check-rdb', 'bwrap', 'g++')
const hourMs = 3_600_000
/** Written by record-hidden-keys.ts. The key `brief` had ten minutes left at `date`, and the others an hour. */
const { date, stores } = JSON.parse(
  `${gunzipSync(readFileSync(new URL('./hidden-keys.json.gz', import.meta.url)))}`,
)
const expiresAt = date + hourMs

const listKeys = async ({ engine }: ShiftedStore) =>
  (await engine.run({ kind: 'list', prefix: '', after: '', countMax: 9 })).keys
const lasting = ['lasting', 'replaced'].map(key => ({ key, metadata: undefined, expiresAt: undefined }))

async function startOn(store: ShiftedStore, content: string, at: number): Promise<void> {
  store.log = [Buffer.from(content, 'latin1')]
  store.setDate(at)
  await store.start()
}

async function assertSettled(store: ShiftedStore): Promise<void> {
  for (const pattern of ['inxt:hidden:*', 'inxt:original-expiry'])
    assert.equal(await store.send(`KEYS ${pattern}`, 15), '*0', pattern)
}

test('a key expires when the clock jumps ahead, and stays deleted when it returns', { skip }, async () => {
  using store = new ShiftedStore(redis, RedisEngine.open)
  await store.start()
  await store.send('SET hour 1 EX 3600')
  await store.send('SET week 1 EX 604800')
  store.setDate(Date.now() + 24 * hourMs)
  assert.equal(await store.send('MGET hour week'), '*2 $-1 $1 1')
  store.setDate(Date.now())
  await store.start()
  assert.equal(await store.send('MGET hour week'), '*2 $-1 $1 1')
})

for (const source of ['log', 'snapshot']) {
  for (const kind of ['hidden', 'postponed']) {
    test(`${kind} keys in a ${source} of 0.7.0 live until their original expiry`, { skip }, async () => {
      using store = new ShiftedStore(redis, RedisEngine.open)
      await startOn(store, stores[kind][source], date + hourMs / 2)
      // The second start loads what the first has logged.
      for (const _ of [1, 2]) {
        assert.deepEqual(await listKeys(store), [
          ...lasting,
          { key: 'session', metadata: '"kept"', expiresAt },
        ])
        assert.equal(await store.send('GET replaced'), '$1 2')
        assert.equal(await store.send('LRANGE list\0é 0 -1'), '*2 $1 a $1 b')
        assert.equal(await store.send('PEXPIRETIME list\0é'), `:${expiresAt}`)
        assert.equal(await store.send('DBSIZE', 1), ':1500')
        assert.equal(await store.send('ZSCORE inxt:kept session', 15), `$13 ${expiresAt}`)
        await assertSettled(store)
        await store.start()
      }
      await store.send('DEL session')
      await store.start()
      assert.deepEqual(await listKeys(store), lasting)
    })

    test(`${kind} keys in a ${source} of 0.7.0 are gone after their original expiry`, { skip }, async () => {
      using store = new ShiftedStore(redis, RedisEngine.open)
      // The clock was corrected, or its jump was right.
      for (const at of [date + 2 * hourMs, date + 365 * 24 * hourMs + 60_000]) {
        await startOn(store, stores[kind][source], at)
        assert.deepEqual(await listKeys(store), lasting)
        assert.equal(await store.send('KEYS *', 1), '*0')
        await assertSettled(store)
      }
    })
  }

  test(`hidden fields in a ${source} of 0.7.0 return, unless they were deleted or have expired`, {
    skip: toolsMissing('valkey', 'bwrap', 'g++'),
  }, async () => {
    using store = new ShiftedStore(valkeyProgram, RedisEngine.open)
    await startOn(store, stores.fields[source], date + hourMs / 2)
    await store.start()
    assert.equal(await store.send('HMGET user name token revoked', 2), '*3 $3 Ada $1 1 $-1')
    assert.equal(await store.send('HPEXPIRETIME whole FIELDS 1 token', 2), `*1 :${expiresAt}`)
    assert.equal(await store.send('EXISTS deleted', 2), ':0')
    await assertSettled(store)

    await startOn(store, stores.fields[source], date + 2 * hourMs)
    assert.equal(await store.send('HGETALL user', 2), '*2 $4 name $3 Ada')
    assert.equal(await store.send('DBSIZE', 2), ':1')
  })
}

test('a store starts although a client has written to the records of 0.7.0', { skip }, async () => {
  using store = new ShiftedStore(redis, RedisEngine.open)
  await store.start()
  await store.send('SET inxt:hidden:1 text', 15)
  for (const hash of ['inxt:hidden:0', 'inxt:original-expiry'])
    await store.send(`HSET ${hash} kkey text hkey text`, 15)
  await store.start()
  await assertSettled(store)
})
