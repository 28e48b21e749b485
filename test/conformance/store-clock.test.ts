// A clock that jumps ahead and returns deletes no value, in the embedded store and on a real Redis.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { ClockHistory } from '../../base/clock-history.ts'
import { realClock } from '../../base/io/clock.ts'
import { eventually } from '../../base/io/eventually.ts'
import { findEngine } from '../../services/key-value/io/engine-process.ts'
import { HiddenKeys } from '../../services/key-value/io/hidden-keys.ts'
import { RedisEngine } from '../../services/key-value/io/redis-engine.ts'
import { openTestStores } from '../../services/key-value/io/testing-stores.ts'
import type { Engine } from '../../services/key-value/leader/engine.ts'
import { bytesOf } from '../../services/key-value/redis-protocol.ts'
import { fixedAccount } from '../../services/key-value/store-accounts.ts'
import { toolsMissing, valkeyProgram } from '../tools.ts'

const redis = process.env['INXT_TEST_ENGINE'] ?? 'auto'
const noRedis = toolsMissing('redis-check-rdb', 'bwrap')
const hourMs = 3_600_000
const dayMs = 24 * hourMs
const value = Buffer.from('1')
const everything = { prefix: '', after: '', countMax: 9 }

/** Adds the seconds in /shift to the date. It allocates nothing, because Redis's allocator reads the clock too. */
const shiftingLibrary = `#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
int gettimeofday(struct timeval *date, void *zone) {
  static char *text;
  if (!text) text = mmap(0, 16, PROT_READ, MAP_SHARED, open("/shift", O_RDONLY), 0);
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  *date = (struct timeval){now.tv_sec + atol(text), now.tv_nsec / 1000};
  return 0;
}`

function createClock() {
  const error = { ms: 0, isNoticed: false }
  const date = (): number => Date.now() + error.ms
  return {
    error,
    date,
    clockHistory: new ClockHistory(realClock.now, date),
    isClockRight: () => !error.isNoticed,
  }
}

/** Returns an engine whose clock the test sets. */
async function shiftableEngine(folder: string, engine = redis) {
  const { error, date, clockHistory } = createClock()
  execFileSync('g++', ['-w', '-shared', '-fPIC', '-xc', '-o', join(folder, 'shift.so'), '-'], {
    input: shiftingLibrary,
  })
  writeFileSync(join(folder, 'ld.so.preload'), '/shift.so')
  writeFileSync(join(folder, 'shift'), '0'.padEnd(15))
  const { path, libraries } = (await findEngine(engine))!
  const mounts = ['/shift.so', '/shift', '/etc/ld.so.preload'].map(
    to => ({ access: 'read', from: join(folder, to.replace('/etc', '')), to }) as const,
  )
  const program = { path, libraries: [...libraries, ...mounts] }
  const settings = { label: 'shop', account: fixedAccount(1e7), evictionPolicy: 'volatile-lru', clockHistory }
  return {
    date,
    clockHistory,
    settings,
    open: (content: Uint8Array[]) =>
      RedisEngine.open(program, settings, { content, onChange() {}, onEnd() {} }),
    shift(ms: number): void {
      error.ms = ms
      writeFileSync(join(folder, 'shift'), `${ms / 1000}`.padEnd(15), { flag: 'r+' })
    },
  }
}

function send(engine: Engine, ...args: string[]): Promise<string> {
  const socket = engine.connect().on('error', () => {})
  socket.write(bytesOf(args))
  const reply = new Promise<string>(resolve => socket.once('data', bytes => resolve(`${bytes}`.trim())))
  return reply.finally(() => socket.destroy())
}

for (const days of [1, 365])
  test(`Redis keeps its keys while its clock is ${days} days ahead`, {
    skip: noRedis || toolsMissing('g++'),
  }, async t => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'inxt-clock-'))
    const { date, open, shift } = await shiftableEngine(folder.path)
    let engine = await open([])
    t.after(() => engine.close())
    const reload = async (content: Uint8Array[]): Promise<void> => {
      engine.close()
      engine = await open(content)
    }
    const expiresAt = date() + hourMs
    for (const key of ['counter', 'ended']) await send(engine, 'SET', key, '1', 'PXAT', `${expiresAt}`)
    await engine.run({ kind: 'put', key: 'session', value, metadata: '"kept"', expiresAt })
    await send(engine, 'SET', 'old lock', '1', 'PX', '1000')
    const log = [await engine.changes()]

    shift(days * dayMs)
    await assert.rejects(engine.changes(), { code: 'net/unreachable' })
    await reload(log)
    assert.match(await send(engine, 'TTL', 'counter'), /^:3[56]\d\d$/)
    assert.equal(await send(engine, 'INCR', 'counter'), ':2')
    assert.equal(await send(engine, 'DEL', 'ended'), ':1')
    await send(engine, 'SET', 'new lock', '1', 'PX', '100')
    await eventually(
      'the locks expire',
      async () => (await send(engine, 'EXISTS', 'old lock', 'new lock')) === ':0',
    )
    const { changes, parts } = await engine.snapshot()
    const snapshot = []
    for await (const part of await parts) snapshot.push(part)
    await reload(snapshot)
    assert.match(await send(engine, 'TTL', 'counter'), /^:3[56]\d\d$/)

    shift(0)
    for (const content of [[...log, changes], snapshot]) {
      await reload(content)
      assert.deepEqual((await engine.run({ kind: 'list', ...everything })).keys, [
        { key: 'counter', metadata: undefined, expiresAt },
        { key: 'session', metadata: '"kept"', expiresAt },
      ])
      assert.equal(await send(engine, 'INCR', 'counter'), ':3')
    }
  })

/** Returns a store with a log, on a server that can start with a wrong date. */
async function restartableStore(t: TestContext, engine = redis) {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'inxt-clock-'))
  const { date, clockHistory, settings, open, shift } = await shiftableEngine(folder.path, engine)
  let log: Uint8Array[] = []
  const store = {
    clockHistory,
    settings,
    expiresAt: date() + hourMs,
    engine: await open([]),
    async send(...args: string[]): Promise<string> {
      const reply = await send(store.engine, ...args)
      log.push(await store.engine.changes())
      return reply
    },
    async compact(): Promise<void> {
      log = []
      for await (const part of await (await store.engine.snapshot()).parts) log.push(part)
    },
    async restart(errorMs: number, commits = true): Promise<void> {
      if (commits) log.push(await store.engine.changes())
      store.engine.close()
      const saved = clockHistory.saved()
      shift(errorMs)
      clockHistory.restore(saved)
      store.engine = await open(log)
    },
  }
  t.after(() => {
    store.engine.close()
    folder.remove()
  })
  return store
}

const shiftable = { skip: noRedis || toolsMissing('g++') }
const yearMs = 365 * dayMs
const inDatabase1 = ['EVAL', "redis.call('SELECT', 1) return redis.call(unpack(ARGV))", '0']

for (const source of ['log', 'snapshot'])
  test(
    `keys that a wrong start hid return from the ${source}, unless they were written`,
    shiftable,
    async t => {
      const store = await restartableStore(t)
      const { send, restart, expiresAt } = store
      const odd = 'é\0\n\\" '
      for (const key of ['session', 'deleted', odd, 'scripted', 'replaced', 'brief', 'by function'])
        await store.engine.run({ kind: 'put', key, value, metadata: '"kept"', expiresAt })
      await send('RPUSH', `list${odd}`, 'a', 'b')
      await send('PEXPIREAT', `list${odd}`, `${expiresAt}`)
      await send(...inDatabase1, 'SET', 'session', '1', 'EX', '3600')

      await restart(yearMs)
      assert.equal(await send('GET', 'session'), '$-1')
      assert.equal(await send('KEYS', '*'), '*0')
      assert.equal(await send('del', 'deleted', odd), ':0')
      await restart(yearMs)
      await send('EVAL', "redis.call('UNLINK', 'script' .. 'ed')", '0')
      assert.equal(await send('SET', 'replaced', 'session', 'NX'), '+OK')
      await send('SET', 'brief', '2', 'PX', '1')
      await eventually('the new value expires', async () => (await send('EXISTS', 'brief')) === ':0')
      await send(...inDatabase1, 'FLUSHDB')
      await store.engine.run({ kind: 'delete', key: 'by function' })
      if (source === 'snapshot') await store.compact()

      await restart(0)
      assert.deepEqual((await store.engine.run({ kind: 'list', ...everything })).keys, [
        { key: 'replaced', metadata: undefined, expiresAt: undefined },
        { key: 'session', metadata: '"kept"', expiresAt },
      ])
      assert.equal(await send(...inDatabase1, 'DBSIZE'), ':0')
      assert.equal(await send('DEL', 'session'), ':1')
      await restart(0)
      assert.equal(await send('EXISTS', 'session'), ':0')
      assert.equal(await send('LLEN', `list${odd}`), ':2')
    },
  )

for (const source of ['log', 'snapshot'])
  test(`fields of hashes in a ${source} return after a wrong start`, {
    skip: toolsMissing('valkey', 'bwrap', 'g++'),
  }, async t => {
    const { send, restart, compact, expiresAt } = await restartableStore(t, valkeyProgram)
    for (const key of ['mixed', 'whole', 'deleted']) {
      await send('HSET', key, 'token', '1', ...(key === 'whole' ? [] : ['name', '2']))
      await send('HPEXPIREAT', key, `${expiresAt}`, 'FIELDS', '1', 'token')
    }
    if (source === 'snapshot') await compact()
    await restart(yearMs)
    assert.equal(await send('HGET', 'mixed', 'token'), '$-1')
    await eventually(
      'the engine deletes the fields',
      async () => (await send('HLEN', 'mixed')) === ':1' && (await send('EXISTS', 'whole')) === ':0',
    )
    await send('HDEL', 'deleted', 'token')
    await restart(dayMs)
    await restart(0)
    await restart(0)
    for (const [key, at] of Object.entries({ mixed: expiresAt, whole: expiresAt, deleted: -2 }))
      assert.equal(await send('HPEXPIRETIME', key, 'FIELDS', '1', 'token'), `*1\r\n:${at}`, key)
    assert.equal(await send('DBSIZE'), ':3')
  })

test('a burst of reads after downtime evicts nothing, and the limit still holds', shiftable, async t => {
  const store = await restartableStore(t)
  const { send, restart } = store
  await send('SET', 'expired', '1', 'EX', '600')
  await restart(hourMs)
  await send('SET', 'session', '1', 'EX', '600')
  for (let i = 0; i < 12; i++) await send('SETRANGE', `lasting ${i}`, '500000', 'v')
  const reads = ['EVAL', "for i = 1, 5000 do redis.call('GET', ARGV[1]) end", '0', 'k'.repeat(1000)]
  const socket = store.engine.connect().on('error', () => {})
  socket.write(Buffer.concat([reads, ['PING']].map(bytesOf)))
  await once(socket, 'data')
  socket.destroy()
  assert.equal(await send('EXISTS', 'session'), ':1')
  let reply = ''
  for (let i = 0; i < 14; i++) reply = await send('SET', `${i}`, 'v'.repeat(5e5))
  assert.match(reply, /^-OOM/)
})

const put = (engine: Engine, key: string, value: Buffer, expiresAt?: number) =>
  engine.run({ kind: 'put', key, value, metadata: undefined, expiresAt })
const inDatabase15 = inDatabase1.map(arg => arg.replace('1', '15'))

test('hidden keys are discarded when the date is confirmed', shiftable, async t => {
  const { send, restart, clockHistory } = await restartableStore(t)
  await send('SET', 'old', '1', 'EX', '3600')
  await restart(yearMs)
  assert.equal(await send('EXISTS', 'old'), ':0')
  clockHistory.confirm()
  await restart(0)
  assert.equal(await send('EXISTS', 'old'), ':0')
})

test('260,000 hidden keys return', shiftable, async t => {
  const { send, restart, settings } = await restartableStore(t)
  settings.account = fixedAccount(1e8)
  await restart(0)
  for (let i = 0; i < 26; i++)
    await send('EVAL', `for i = 1, 1e4 do redis.call('SET', '${i} ' .. i, 1, 'EX', 3600) end`, '0')
  await restart(yearMs)
  // SCAN makes the engine delete what has expired.
  assert.equal(await send('SCAN', '0', 'COUNT', '1000000'), '*2\r\n$1\r\n0\r\n*0')
  await restart(0)
  assert.equal(await send('DBSIZE'), ':260000')
})

for (const policy of ['noeviction', 'allkeys-lru'])
  test(`hidden keys take no room, and outlast a full store (${policy})`, shiftable, async t => {
    const store = await restartableStore(t)
    const { send, restart, expiresAt } = store
    store.settings.evictionPolicy = policy
    const old = Array.from({ length: 16 }, (_, i) => `old ${i}`)
    for (const key of old) await put(store.engine, key, randomBytes(5e5), expiresAt)
    await restart(yearMs)
    assert.equal(await send('EXISTS', ...old), ':0')
    const keys = Array.from({ length: 30 }, (_, i) => `${i}`)
    for (const key of keys) {
      const reply = await send('SET', key, 'v'.repeat(5e5))
      if (policy !== 'noeviction') assert.equal(reply, '+OK')
    }
    assert.match(await send('EXISTS', ...keys), /^:(1[5-9]|2[0-2])$/)
    await restart(0)
    await send('PING')
    assert.equal(await send('EXISTS', ...old), ':16')
  })

test('a client gains no room by writing among the copies, and spoils no other copy', shiftable, async t => {
  const { send, restart } = await restartableStore(t)
  await send('SET', 'old', '1', 'EX', '3600')
  await restart(yearMs)
  assert.equal(await send('EXISTS', 'old'), ':0')
  await send(...inDatabase15, 'SET', 'inxt:hidden:1', 'no hash')
  let reply = ''
  for (let i = 0; i < 26; i++)
    reply = await send(...inDatabase15, 'HSET', 'inxt:hidden:0', `k${i}`, 'v'.repeat(5e5))
  assert.match(reply, /OOM/)
  await restart(0)
  assert.equal(await send('KEYS', '*'), '*1\r\n$3\r\nold')
})

test('a field outlasts a partial correction that brings back its hash', {
  skip: toolsMissing('valkey', 'bwrap', 'g++'),
}, async t => {
  const { send, restart, expiresAt } = await restartableStore(t, valkeyProgram)
  await send('HSET', 'user', 'token', '1', 'name', '2')
  await send('HPEXPIREAT', 'user', `${expiresAt}`, 'FIELDS', '1', 'token')
  await send('EXPIRE', 'user', '604800')
  await restart(yearMs)
  assert.equal(await send('EXISTS', 'user'), ':0')
  await restart(dayMs)
  await eventually('the engine deletes the field', async () => (await send('HLEN', 'user')) === ':1')
  await restart(0)
  assert.equal(await send('HPEXPIRETIME', 'user', 'FIELDS', '1', 'token'), `*1\r\n:${expiresAt}`)
})

test('a deletion counts if the copies are swapped away before it is reported', shiftable, async t => {
  const { send, restart } = await restartableStore(t)
  for (const key of ['kept', 'deleted']) await send('SET', key, '1', 'EX', '3600')
  await restart(yearMs)
  assert.equal(await send('EXISTS', 'kept', 'deleted'), ':0')
  const delay = "for i = 1, 2e4 do redis.call('GET', i) end"
  await send('EVAL', `redis.call('DEL', 'deleted') ${delay} redis.call('SWAPDB', 2, 15)`, '0')
  await restart(0)
  assert.equal(await send('KEYS', '*'), '*1\r\n$4\r\nkept')
})

test('hidden keys move with SWAPDB', shiftable, async t => {
  const { send, restart } = await restartableStore(t)
  for (const key of ['moved', 'before', 'after']) await send('SET', key, '1', 'EX', '3600')
  await send(...inDatabase1, 'SET', 'other', '1', 'EX', '3600')
  await restart(yearMs)
  assert.equal(await send('EXISTS', 'moved', 'before', 'after'), ':0')
  await send('EVAL', "redis.call('DEL', 'before') redis.call('SWAPDB', 0, 1) redis.call('DEL', 'moved')", '0')
  for (const pair of ['0 16', '0 01', '1 1', '2 15']) await send('SWAPDB', ...pair.split(' '))
  await send(...inDatabase1, 'DEL', 'after')
  await restart(0)
  assert.equal(await send('KEYS', '*'), '*1\r\n$5\r\nother')
  assert.equal(await send(...inDatabase1, 'KEYS', '*'), '*1\r\n$5\r\nmoved')
})

for (const source of ['log', 'snapshot'])
  test(`a ${source} never ends between a SWAPDB and the move of its copies`, shiftable, async t => {
    const store = await restartableStore(t)
    await store.send('SET', 'old', '1', 'EX', '3600')
    await store.restart(yearMs)
    assert.equal(await store.send('EXISTS', 'old'), ':0')
    // The swap arrives just before the offset is read. The deletions keep the monitor behind.
    const script = "for i = 1, 5e4 do redis.call('DEL', i) end redis.call('SWAPDB', 0, 1)"
    const { cut } = HiddenKeys.prototype
    let swap: Promise<string> | undefined
    t.mock.method(HiddenKeys.prototype, 'cut', function (this: HiddenKeys, next: () => Promise<number>) {
      return cut.call(this, () => (swap ??= send(store.engine, 'EVAL', script, '0')).then(next))
    })
    await (source === 'log' ? store.send('PING') : store.compact())
    await store.restart(0, false)
    assert.equal(await store.send(...inDatabase1, 'EXISTS', 'old'), ':1')
  })

test(
  'copies outlast a partial correction, and expire only for a release that ignores them',
  shiftable,
  async t => {
    const { send, restart, compact } = await restartableStore(t)
    await send('SET', 'hour', '1', 'EX', '3600')
    await send('SET', 'week', '1', 'EX', '604800')
    for (const days of [30, 100, 365]) {
      await restart(days * dayMs)
      assert.equal(await send('EXISTS', 'hour', 'week'), ':0')
      assert.match(await send(...inDatabase15, 'TTL', 'inxt:hidden:0'), /^:(89...|90000)$/)
      if (days === 100) await compact()
    }
    await restart(dayMs)
    assert.equal(await send('KEYS', '*'), '*1\r\n$4\r\nweek')
    await restart(0)
    assert.equal(await send('EXISTS', 'hour', 'week'), ':2')
  },
)

test('after downtime, a cache accepts writes after a burst of small keys', shiftable, async t => {
  const { send, restart, settings } = await restartableStore(t)
  settings.account = fixedAccount(1e6)
  await send('SET', 'old', '1', 'EX', '600')
  await restart(hourMs)
  await send('PING')
  await send('EVAL', "for i = 1, 9e4 do redis.call('SET', i, 'value', 'EX', 600) end", '0')
  assert.equal(await send('SET', 'new', '1', 'EX', '600'), '+OK')
})

test('FLUSHDB of the copies gains no room', shiftable, async t => {
  const store = await restartableStore(t)
  await put(store.engine, 'old', randomBytes(4e6), store.expiresAt)
  await store.restart(dayMs)
  assert.equal(await store.send('EXISTS', 'old'), ':0')
  await store.send(...inDatabase15, 'FLUSHDB', 'SYNC')
  await put(store.engine, 'large', Buffer.alloc(8e6))
  await assert.rejects(put(store.engine, 'more', Buffer.alloc(3e6)), { code: 'store/full' })
})

test('while keys are hidden, a script has the room and the time for a large value', shiftable, async t => {
  const { send, restart } = await restartableStore(t)
  await send('SET', 'old', '1', 'EX', '600')
  await restart(hourMs)
  await send('SET', 'session', '1', 'EX', '600')
  await send(
    'EVAL',
    "redis.call('SET', 'large', ARGV[1]) redis.call('SET', 'next', 1)",
    '0',
    '\0'.repeat(2e6),
  )
  assert.equal(await send('EXISTS', 'session', 'large', 'next'), ':3')
  assert.match(await send('CONFIG', 'GET', 'lua-time-limit'), /\n30000$/)
  await send('DEL', 'old')
  assert.match(await send('CONFIG', 'GET', 'lua-time-limit'), /\n5000$/)
})

test('a large command discards only the keys that it writes', shiftable, async t => {
  const store = await restartableStore(t)
  const { send, restart } = store
  const long = '\\"\0\\x\x07\b\r\té'.repeat(3e4)
  for (const key of ['old', long]) await send('SET', key, '1', 'EX', '3600')
  await restart(yearMs)
  await put(store.engine, 'large', randomBytes(4e6))
  const others = Array.from({ length: 25_000 }, (_, i) => `${i}`)
  assert.equal(await send('DEL', 'first', long, ...others), ':0')
  assert.equal(await send('COPY', 'old', 'new'), ':0')
  await restart(0)
  assert.equal(await send('EXISTS', 'old', 'large'), ':2')
  assert.equal(await send('EXISTS', long), ':0')
})

test('an engine that cannot follow a write commits nothing, and loses no copy', shiftable, async t => {
  const { send, restart } = await restartableStore(t)
  await send('SET', 'old', '1', 'EX', '3600')
  await restart(yearMs)
  assert.equal(await send('EXISTS', 'old'), ':0')
  const script = "redis.call('SET', 'new', 1) redis.call('SELECT', 15) redis.call('SET', 'inxt:hidden:0', 1)"
  await assert.rejects(send('EVAL', script, '0'), { code: 'net/unreachable' })
  await restart(0, false)
  assert.equal(await send('KEYS', '*'), '*1\r\n$3\r\nold')
})

test('a write to a hash discards only the fields that it names', {
  skip: toolsMissing('valkey', 'bwrap', 'g++'),
}, async t => {
  const { send, restart } = await restartableStore(t, valkeyProgram)
  const run = async (...lines: string[]): Promise<void> => {
    for (const line of lines) assert.doesNotMatch(await send(...line.split(' ')), /^-/)
  }
  const untilLength = (length: number) =>
    eventually('the engine deletes the fields', async () => (await send('HLEN', 'user')) === `:${length}`)
  for (const key of ['user', 'deleted', 'ended'])
    await run(`HSET ${key} name 1`, `HSETEX ${key} EX 3600 FIELDS 4 a 1 b 1 c 1 d 1`)
  await restart(dayMs)
  await untilLength(1)
  await run(
    'HSET user name a',
    'HDEL user b',
    'HEXPIRE user 0 FIELDS 1 c',
    'HSETEX user EX 3600 FIELDS 2 d a e a',
  )
  await run('EXPIRE user 99999999', 'DEL deleted', 'EXPIRE ended 0')
  await restart(yearMs)
  await untilLength(1)
  await restart(0)
  const values = await send('HMGET', 'user', 'name', ...'abcde')
  assert.equal(values.replaceAll('\r\n', ' '), '*6 $1 a $1 1 $-1 $-1 $1 a $1 a')
  assert.equal(await send('DBSIZE'), ':1')
})

for (const engine of ['off', redis])
  test(`a leader with a wrong clock passes the true expiry on (${engine})`, {
    skip: engine !== 'off' && noRedis,
  }, async () => {
    await using stack = new AsyncDisposableStack()
    const clocks = [1, 2, 3].map(createClock)
    const edges = await openTestStores(stack, { edges: 3, clocks, settings: { 'redis.engine': engine } })
    const expiresAt = Date.now() + hourMs
    await edges[0]!.keysOf('shop').put('session', value, { metadata: undefined, expiresAt })
    const leader = edges.findIndex(edge => edge.leads('shop'))
    const keys = edges[(leader + 1) % 3]!.keysOf('shop')
    const expiry = async () => (await keys.list(everything).catch(() => undefined))?.keys[0]?.expiresAt ?? 0
    clocks[leader]!.error.ms = 365 * dayMs
    await eventually('the leader postpones the expiry', async () => (await expiry()) > expiresAt + dayMs)
    clocks[leader]!.error.isNoticed = true
    await eventually('another edge leads', async () => (await expiry()) === expiresAt)
  })
