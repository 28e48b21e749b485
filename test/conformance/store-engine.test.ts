// Stores on a real Redis: what only an engine can do, its confinement, and what survives it.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createCipheriv, hkdfSync } from 'node:crypto'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { after, describe, test } from 'node:test'
import { Redis } from 'ioredis'
import { utf8 } from '../../base/bytes.ts'
import { eventually } from '../../base/io/eventually.ts'
import { silentLog } from '../../base/io/log.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { openTestStores, type TestStore } from '../../features/stores/service/io/testing-stores.ts'
import { importRedisFolder } from '../../migrations/redis-folder.ts'
import { openIdentity } from '../../overlay/io/identity.ts'
import { openDamagedFiles } from '../../services/backups/io/watch-damage.ts'
import { openSqliteStore } from '../../services/key-value/io/sqlite-store.ts'
import { removeFolder } from '../remove-folder.ts'
import { toolsMissing } from '../tools.ts'
import { linkRedisServer } from './redis-program.ts'

const stack = new AsyncDisposableStack()
after(() => stack.disposeAsync())
const folder = await mkdtemp(join(tmpdir(), 'inxt-engine-'))
stack.defer(() => removeFolder(folder))
const program = await linkRedisServer(folder)
const settings = { 'redis.engine': process.env['INXT_TEST_ENGINE'] ?? program }
const plain = { metadata: undefined, expiresAt: undefined }

function clientOf(where: Pick<TestStore, 'port'> | string, username = 'shop'): Redis {
  const client =
    typeof where === 'string' ? new Redis(where) : new Redis({ ...where, username, password: 'any' })
  stack.defer(() => client.disconnect())
  return client.on('error', () => {})
}

/** Ends its side of the connection at once, as `nc -N` does. */
function sendAll({ port }: TestStore, commands: string): Promise<string> {
  return text(connect(port, '127.0.0.1').end(commands))
}

describe('stores on a real engine', { skip: toolsMissing('redis-check-rdb', 'bwrap') }, () => {
  test('earlier values move in, every edge runs all commands, and nothing confirmed is lost with an edge', async () => {
    const edges = await openTestStores(stack, { edges: 3, settings })
    const { earlier } = edges[0]!
    await earlier.put('shop', 'text', utf8('kept'), { metadata: '{"a":1}', expiresAt: Date.now() + 1e7 })
    await earlier.put('shop', 'hash', utf8('{"one":"1"}'), { ...plain, metadata: '{"type":"hash"}' })
    await earlier.put('shop', 'gone', utf8('x'), plain)
    await earlier.delete('shop', 'gone')
    const clients = edges.map(edge => clientOf({ port: edge.port }))
    const [a, b, c] = clients as [Redis, Redis, Redis]
    assert.deepEqual([await a.mget('text', 'gone'), await b.hgetall('hash')], [['kept', null], { one: '1' }])
    assert.ok((await c.ttl('text')) > 1000)
    const popped = b.blpop('queue', 0)
    await a.multi().incr('count').rpush('queue', 'job').exec()
    assert.deepEqual(await popped, ['queue', 'job'])
    await c.subscribe('news')
    const [[, message]] = await Promise.all([once(c, 'message'), a.publish('news', 'hello')])
    assert.equal(message, 'hello')
    await c.unsubscribe()
    assert.equal(await a.wait(1, 0), 1)
    for (const [i, edge] of edges.entries())
      assert.equal(await sendAll(edge, 'AUTH shop any\r\nINCR sent\r\n'), `+OK\r\n:${i + 1}\r\n`)
    const places = edges.map(edge => edge.leads('shop'))
    // This makes the log longer than the limit at which a snapshot replaces it.
    for (let i = 0; i < 10; i++) await clients[places.indexOf(true)]!.set('large', `${i}`.padEnd(2_000_000))
    await eventually('all logs are shortened', () => edges.every(({ logs }) => logs.of('shop').bytes < 8e6))
    await b.eval(
      "redis.call('SELECT', 1) redis.call('ZADD', 'set', 1, 'x') return redis.call('SELECT', 0)",
      0,
    )
    // On a busy machine, the lock could expire between two separate commands.
    await a.multi().set('lock', 'held', 'PX', 500).persist('lock').exec()
    const runId = async (client: Redis): Promise<string> =>
      /run_id:(\w+)/.exec(await client.info('server'))![1]!
    const leader = await runId(a)
    await edges[places.indexOf(true)]!.stop()
    const survivor = clients[places.indexOf(false)]!
    await eventually('another edge leads', async () => (await runId(survivor).catch(() => leader)) !== leader)
    assert.deepEqual(await survivor.mget('count', 'lock', 'text'), ['1', 'held', 'kept'])
    assert.equal(await survivor.getrange('large', 0, 0), '9')
    assert.deepEqual((await survivor.multi().select(1).zcard('set').exec())![1], [null, 1])
  })

  test('a read with cacheTtl sees the writes of Redis clients and an expiry, and outlasts the leader', async () => {
    const edges = await openTestStores(stack, { edges: 2, settings })
    const client = clientOf({ port: edges[0]!.port })
    await client.set('key', 'first')
    const leader = edges.find(edge => edge.leads('shop'))!
    const follower = edges.find(edge => edge !== leader)!
    const read = async (): Promise<string> =>
      `${Buffer.from((await follower.keysOf('shop').get('key', 300_000))?.value ?? [])}`
    assert.equal(await read(), 'first')
    await client.set('key', 'second', 'PX', 4000)
    await eventually('the write is seen', async () => (await read()) === 'second')
    await eventually('the expiry is seen', async () => (await read()) === '')
    await client.set('key', 'last')
    await eventually('the last write is seen', async () => (await read()) === 'last')
    // For a second, the answer may come from a former copy, while a read is still on its way to the leader.
    const seenAt = performance.now()
    await eventually('no former copy is left', () => performance.now() > seenAt + 1000)
    assert.equal(await read(), 'last')
    const readAt = performance.now()
    await leader.stop()
    await eventually('the copy is a second old', () => performance.now() > readAt + 1000)
    assert.equal(await read(), 'last')
  })

  test('functions and Redis clients share keys, sites share nothing, and a full store refuses', async () => {
    const [edge] = await openTestStores(stack, {
      settings: { ...settings, 'functions.storeBytesMax': 2 ** 21 },
    })
    const [keys, client] = [edge!.keysOf('shop'), clientOf({ port: edge!.port })]
    const read = async (key: string, cacheMs?: number) => {
      const found = await keys.get(key, cacheMs)
      return found && [Buffer.from(found.value).toString(), found.metadata]
    }
    for (const key of ['b*', 'a', 'b*ä', 'bc']) await keys.put(key, utf8(key), { ...plain, metadata: '1' })
    assert.deepEqual(await read('a', 0), ['a', '1'])
    await client.multi().set('a', 'other').hset('b*h', 'x', 'y').rpush('b*list', 'x').exec()
    assert.deepEqual(
      [await read('a'), await read('b*h')],
      [
        ['other', undefined],
        ['{"x":"y"}', '{"type":"hash"}'],
      ],
    )
    const page = await keys.list({ prefix: 'b*', after: '', countMax: 2 })
    const rest = await keys.list({ prefix: 'b*', after: page.next!, countMax: 2 })
    assert.deepEqual(
      [...page.keys, ...rest.keys].map(({ key }) => key),
      ['b*', 'b*h', 'b*ä'],
    )
    assert.deepEqual([page.keys[0]!.metadata, rest.next], ['1', undefined])
    await keys.delete('a')
    assert.equal(await read('a', 0), undefined)
    assert.equal(await clientOf({ port: edge!.port }, 'blog').dbsize(), 0)
    for (const command of [
      'CONFIG SET dir /',
      'REPLICAOF no one',
      'SHUTDOWN',
      'SYNC',
      'ACL LIST',
      'CLIENT KILL ID 1',
    ])
      await assert.rejects(client.call(...(command.split(' ') as [string])), /NOPERM/, command)
    const fill = async (): Promise<void> => {
      for (let i = 0; i < 60; i++) await keys.put(`kept ${i}`, new Uint8Array(100_000), plain)
    }
    await assert.rejects(fill, { code: 'store/full' })
    await keys.delete('kept 0')
    assert.equal(await read('kept 0'), undefined)
  })

  test('an operator names a server for a site, and the values of the released Redis folder are imported', async () => {
    const values = join(folder, 'values')
    const socket = join(values, 'socket')
    await mkdir(values)
    await writeFile(
      join(values, 'server.conf'),
      `port 0\nunixsocket ${socket}\ndir ${values}\nappendonly yes\n`,
    )
    const port = 20_000 + (process.pid % 10_000)
    const server = spawn(program, [join(values, 'server.conf'), '--port', `${port}`, '--bind', '127.0.0.1'])
    stack.defer(() => void server.kill())
    const direct = clientOf(socket)
    await direct.call('ACL', 'SETUSER', 'edge', 'on', '>p@ss', '~*', '+@all')
    const serversFile = join(folder, 'servers.json')
    const cluster = ['--cluster-enabled', 'yes', '--cluster-port', `${port + 2}`, '--dir', folder]
    const node = spawn(program, ['--port', `${port + 1}`, '--bind', '127.0.0.1', '--save', '', ...cluster])
    stack.defer(() => void node.kill())
    await clientOf({ port: port + 1 }, 'default').ping()
    const servers = { shop: `redis://edge:p%40ss@127.0.0.1:${port}`, blog: `redis://127.0.0.1:${port + 1}` }
    await writeFile(serversFile, JSON.stringify(servers))
    const [edge] = await openTestStores(stack, { settings: { 'redis.serversFile': serversFile } })
    await edge!.keysOf('shop').put('n', utf8('1'), plain)
    assert.equal(await clientOf({ port: edge!.port }).incr('n'), 2)
    assert.equal(await direct.get('n'), '2')
    await assert.rejects(edge!.keysOf('blog').get('n'), /a sharded cluster/)
    assert.match(await sendAll(edge!, 'AUTH blog any\r\nGET n\r\n'), /CLUSTERDOWN .* a sharded cluster/)

    const signature = (await openIdentity(join(folder, 'identity.pem'))).sign(utf8('inxt stored values'))
    const secret = Buffer.from(hkdfSync('sha256', signature, '', 'inxt stored values', 32))
    const nonce = Buffer.alloc(12)
    const cipher = createCipheriv('aes-256-gcm', secret, nonce).setAAD(utf8('["value","shop","key",7,null]'))
    const box = Buffer.concat([nonce, cipher.update('kept'), cipher.final(), cipher.getAuthTag()])
    await direct.hset('v:shop\0key', { version: '7', expires: '', value: box })
    server.kill()
    await once(server, 'exit')
    const damage = await openDamagedFiles({ folder, log: silentLog })
    const old = { folder, format: 1, settings: settingsFrom([]), log: silentLog, damage }
    await writeFile(join(folder, 'stores.sqlite'), '')
    await importRedisFolder(old)
    assert.ok(existsSync(values), 'a folder that a later release has ignored stays')
    await rm(join(folder, 'stores.sqlite'))
    for (const _ of ['first start', 'restart']) await importRedisFolder(old)
    const store = await openSqliteStore({
      path: join(folder, 'values.sqlite'),
      bytesMax: 1e7,
      siteBytesMax: 1e6,
      now: Date.now,
      onBroken() {},
    })
    stack.defer(() => store.close())
    assert.equal(Buffer.from(store.get('shop', 'key')!.value!).toString(), 'kept')
  })
})
