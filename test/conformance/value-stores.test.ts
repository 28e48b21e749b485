// The two stores for the values of sites, a file and a Redis server, do the same.

import assert from 'node:assert/strict'
import { createSecretKey } from 'node:crypto'
import { mkdir, mkdtemp, readdir, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { eventually } from '../../base/io/eventually.ts'
import { silentLog } from '../../base/io/log.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { type LocalRedis, startLocalRedis } from '../../services/cache/io/local-redis-process.ts'
import { openLocalRedisStore } from '../../services/cache/io/local-redis-store.ts'
import { openValueStore } from '../../services/cache/io/open-value-store.ts'
import { openSqliteStore } from '../../services/cache/io/sqlite-store.ts'
import type { ValueStore } from '../../services/cache/value-store.ts'
import { removeFolder } from '../remove-folder.ts'
import { toolsMissing } from '../tools.ts'
import { linkRedisServer } from './redis-program.ts'

const siteBytesMax = 100_000
const value = (text: string, version: number) => ({
  value: utf8(text),
  metadata: undefined,
  expiresAt: undefined,
  version,
})
const textIn = async (store: ValueStore, key: string): Promise<string | undefined> => {
  const found = await store.get('site', key)
  return found?.value && Buffer.from(found.value).toString()
}

const stack = new AsyncDisposableStack()
after(() => stack.disposeAsync())
const folder = await mkdtemp(join(tmpdir(), 'inxt-stores-'))
stack.defer(() => removeFolder(folder))
const program = await linkRedisServer(folder)

describe('stores for values', { skip: toolsMissing('redis-check-rdb') }, () => {
  const secret = createSecretKey(Buffer.alloc(32, 7))
  const exits: string[] = []
  let engine: LocalRedis
  const openEngine = async (): Promise<ValueStore> => {
    engine = await startLocalRedis({
      program,
      folder: join(folder, 'engine'),
      bytesMax: 3e7,
      onExit: reason => exits.push(reason),
    })
    const store = await openLocalRedisStore({ socket: engine.socket, secret, siteBytesMax, now: Date.now })
    // Also after a failed test, because the connection would keep the process.
    stack.defer(async () => close(store))
    return store
  }
  const openFile = (): Promise<ValueStore> =>
    openSqliteStore({
      path: join(folder, 'file', 'values.sqlite'),
      bytesMax: 3e7,
      siteBytesMax,
      now: Date.now,
      onBroken: () => assert.fail('damaged'),
    })
  const close = async (store: ValueStore): Promise<void> => {
    await store.close()
    await engine?.close()
  }

  for (const [name, open] of [
    ['file', openFile],
    ['Redis server', openEngine],
  ] as const) {
    test(`${name}: versions, expiry, lists, limits and a restart`, async () => {
      let store = await open()
      const listed = async (prefix: string, after = '', countMax = 100): Promise<string[]> =>
        (await store.list('site', { prefix, after, countMax })).map(({ key }) => key)
      await store.put('site', 'a', value('new', 5))
      await store.put('site', 'a', value('old', 4))
      assert.equal(await textIn(store, 'a'), 'new')
      assert.equal(await store.swap('site', 'a', 4, value('wrong', 6)), false)
      assert.equal(await store.swap('site', 'a', 5, value('swapped', 6)), true)
      assert.equal(await store.swap('site', 'b', 0, value('first', 1)), true)
      assert.equal(await store.swap('site', 'b', 0, value('second', 2)), false)
      const full = { value: Uint8Array.of(0, 255, 10), metadata: '{"a":"ä"}', version: 7 }
      const expiresAt = Date.now() + 1e6
      await store.put('site', 'ä\n', { ...full, expiresAt })
      const found = await store.get('site', 'ä\n')
      assert.deepEqual({ ...found, value: Uint8Array.from(found!.value!) }, { ...full, expiresAt })
      await store.put('site', 'gone', { ...value('x', 1), expiresAt: Date.now() + 50 })
      await eventually('the key expires', async () => (await store.get('site', 'gone')) === undefined)
      await store.put('site', 'b', { ...value('', 3), value: undefined })
      const list = await store.list('site', { prefix: '', after: '', countMax: 100 })
      assert.deepEqual(
        list.map(({ key, isDeleted, metadata }) => [key, isDeleted, metadata]),
        [
          ['a', false, undefined],
          ['b', true, undefined],
          ['ä\n', false, full.metadata],
        ],
      )
      for (let i = 0; i < 10; i++) await store.put('site', `list/${i}`, value('x', 1))
      assert.deepEqual(await listed('list/', 'list/3', 2), ['list/4', 'list/5'])
      assert.deepEqual(await listed('list/', '', 1), ['list/0'])
      assert.equal((await listed('', 'list/8')).length, 2)
      for (let i = 10; i < 30; i++) await store.put('site', 'same', value('x'.repeat(40_000), i))
      await assert.rejects(async () => store.put('site', 'more', value('x'.repeat(70_000), 1)), {
        code: 'store/full',
      })
      // What is replaced, deleted or over makes space.
      await store.put('site', 'same', value('x'.repeat(90_000), 100))
      await store.put('site', 'same', { ...value('', 101), value: undefined })
      await store.put('site', 'short', { ...value('x'.repeat(90_000), 1), expiresAt: Date.now() + 50 })
      await eventually('the key expires', async () => (await store.get('site', 'short')) === undefined)
      await store.put('site', 'more', value('x'.repeat(70_000), 1))
      await store.put('other', 'more', value('x'.repeat(70_000), 1))
      await close(store)
      store = await open()
      assert.equal(await textIn(store, 'a'), 'swapped')
      assert.deepEqual(store.sites().sort(), ['other', 'site'])
      await close(store)
    })
  }

  test('a Redis server that dies is started again, sees no value, and cannot change one', async () => {
    const store = await openEngine()
    await store.put('site', 'key', value('a very secret text', 50))
    const before = engine.pid()!
    process.kill(before, 'SIGKILL')
    await eventually('it answers again', async () => {
      if (engine.pid() === before) return false
      try {
        return (await store.get('site', 'a')) !== undefined
      } catch (error) {
        return isFault(error, 'net/unreachable') ? false : assert.fail(`${error}`)
      }
    })
    assert.equal(exits.length, 1)
    const other = await openLocalRedisStore({
      socket: engine.socket,
      secret: createSecretKey(Buffer.alloc(32, 8)),
      siteBytesMax,
      now: Date.now,
    })
    assert.equal(await other.get('site', 'a'), undefined)
    await other.close()
    await close(store)
    const files = await readdir(join(folder, 'engine'), { recursive: true, withFileTypes: true })
    for (const file of files.filter(one => one.isFile())) {
      const bytes = await readFile(join(file.parentPath, file.name))
      assert(!bytes.includes('secret text'), file.name)
    }
  })

  test('an edge takes its values over into a Redis server, and goes on without one', async () => {
    const data = join(folder, 'edge')
    const texts: string[] = []
    const use = async (storage: string, work: (store: ValueStore) => Promise<void>): Promise<void> => {
      await using edge = new AsyncDisposableStack()
      const settings = settingsFrom([{ source: 'test', values: { 'functions.storage': storage } }])
      const log = { ...silentLog, info: (fields: object) => void texts.push(JSON.stringify(fields)) }
      const [sites, peers] = [{ ownerOf: () => undefined }, { sign: () => new Uint8Array(64) }]
      await work(
        await openValueStore({ settings, folder: data, stack: edge, log, date: Date.now, sites, peers }),
      )
    }
    await mkdir(data)
    await use('file', async store => store.put('site', 'key', value('kept', 3)))
    for (const _ of ['first start', 'restart'])
      await use(program, async store => {
        assert.equal(await textIn(store, 'key'), 'kept')
        await store.put('site', 'new', value('x', 1))
      })
    await use('/missing/redis-server', async store => {
      assert.equal(await textIn(store, 'key'), 'kept')
      assert.equal(await textIn(store, 'new'), undefined)
    })
    assert.deepEqual(
      texts,
      ['file', 'Redis server', 'Redis server', 'file'].map(storage => JSON.stringify({ storage })),
    )
  })
})
