import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { integerBelow, seededRandom } from '../../../base/random.ts'
import { ReplicatedValues } from '../replicated-values.ts'
import { nativeRedis } from './native-redis.ts'
import { serveRedis } from './redis-server.ts'
import { openSqliteStore } from './sqlite-store.ts'

const keys = 6
const isChild = process.env['INXT_NATIVE']?.endsWith('redis.node') === true
const bulk = (value: string | undefined): string =>
  value === undefined ? '$-1\r\n' : `$${Buffer.byteLength(value)}\r\n${value}\r\n`
const commandOf = (...words: string[]): string => `*${words.length}\r\n${words.map(bulk).join('')}`

async function send(socket: Socket, text: string, wanted: string): Promise<void> {
  const expected = Buffer.from(wanted)
  socket.write(text)
  const received: Buffer[] = []
  const signal = AbortSignal.timeout(60_000)
  for (let bytes = 0; bytes < expected.length; bytes += received.at(-1)!.length)
    received.push((await once(socket, 'data', { signal }))[0] as Buffer)
  const answer = Buffer.concat(received)
  assert.ok(answer.equals(expected), `${answer.subarray(0, 80)}, not ${expected.subarray(0, 80)}`)
}

test('clients that read a lot get each value as it is at that moment', async t => {
  const store = await openSqliteStore({
    path: ':memory:',
    bytesMax: 1e8,
    siteBytesMax: 1e8,
    now: Date.now,
    onBroken: () => assert.fail('damaged'),
  })
  const values = new ReplicatedValues({
    store,
    self: 'this',
    edgesOf: () => ['this'],
    now: Date.now,
    ask: async () => assert.fail('there is no other edge'),
  })
  const counts: number[] = []
  const server = await serveRedis(
    { address: '127.0.0.1', port: 0 },
    {
      values,
      now: Date.now,
      onBug: error => assert.fail(`${error}`),
      onCommand: (_, count) => void counts.push(count),
      authenticate: () => () => true,
    },
  )
  t.after(() => server.close())
  const clients = await Promise.all(
    ['a', 'b', 'a'].map(async site => {
      const socket = connect(server.port, '127.0.0.1')
      await send(socket, commandOf('AUTH', site, 'secret'), '+OK\r\n')
      return { socket, site }
    }),
  )
  const random = seededRandom(7)
  const known = new Map<string, string>()
  let sent = 0
  for (const site of ['a', 'b'])
    for (let key = 0; key < keys; key++, sent++) {
      known.set(`${site} ${key}é`, 'first')
      const { socket } = clients.find(client => client.site === site)!
      await send(socket, commandOf('SET', `${key}é`, 'first'), '+OK\r\n')
    }
  for (let round = 0; round < 250; round++) {
    const { socket, site } = clients[integerBelow(random, clients.length)]!
    // The add-on answers after some reads in a row.
    const isReading = integerBelow(random, 4) > 0
    for (let turn = 0; turn < (isReading ? 12 : 1); turn++) {
      let [text, wanted] = ['', '']
      for (let i = 0; i <= integerBelow(random, 5); i++, sent++) {
        const key = `${integerBelow(random, keys)}é`
        const id = `${site} ${key}`
        const kind = isReading ? 0 : integerBelow(random, 20)
        if (kind > 2) {
          const value = 'ü'.repeat(integerBelow(random, 3) === 0 ? 9000 : integerBelow(random, 20))
          known.set(id, value)
          text += commandOf('SET', key, value)
          wanted += '+OK\r\n'
        } else if (kind === 2) {
          text += commandOf('DEL', key)
          wanted += `:${known.delete(id) ? 1 : 0}\r\n`
        } else {
          text += commandOf(integerBelow(random, 2) === 0 ? 'get' : 'GET', key)
          wanted += bulk(known.get(id))
        }
      }
      await send(socket, text, wanted)
    }
  }
  for (const { socket } of clients) {
    socket.end()
    await once(socket, 'close')
  }
  await server.close()
  assert.equal(
    counts.reduce((sum, count) => sum + count, 0),
    sent,
  )
  // Only the add-on counts several commands at once.
  if (isChild || nativeRedis() !== undefined) assert.ok(Math.max(...counts) > 1)
})

test('the same without an error of memory in the add-on', { skip: isChild }, t => {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-native-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const file = join(folder, 'redis.node')
  const build = join(import.meta.dirname, '..', '..', '..', 'native', 'build.mjs')
  spawnSync(process.execPath, [build, '--sanitize', file])
  if (!existsSync(file)) return t.skip('needs Linux and g++ with its sanitizers')
  // The checks must be loaded before Node.js starts, so it gets a process of its own.
  const library = execFileSync('g++', ['-print-file-name=libasan.so'], { encoding: 'utf8' }).trim()
  const env = { ...process.env, LD_PRELOAD: library, ASAN_OPTIONS: 'detect_leaks=0', INXT_NATIVE: file }
  const { status, stdout, stderr } = spawnSync(process.execPath, [import.meta.filename], {
    encoding: 'utf8',
    timeout: 120_000,
    env: { ...env, NODE_TEST_CONTEXT: '' },
  })
  assert.equal(status, 0, stdout + stderr)
})
