// Clients whose commands share connections to the engine get the bytes that a bare Redis gives them.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { on, once } from 'node:events'
import { mkdtemp } from 'node:fs/promises'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { eventually } from '../../base/io/eventually.ts'
import { integerBelow, type Random, seededRandom } from '../../base/random.ts'
import { openTestStores, type TestStore } from '../../features/stores/service/io/testing-stores.ts'
import { bytesOf } from '../../features/stores/service/redis-protocol.ts'
import { RedisScanner } from '../../features/stores/service/redis-scanner.ts'
import { removeFolder } from '../remove-folder.ts'
import { toolsMissing } from '../tools.ts'
import { linkRedisServer } from './redis-program.ts'

const stack = new AsyncDisposableStack()
after(() => stack.disposeAsync())
const folder = await mkdtemp(join(tmpdir(), 'inxt-shared-'))
stack.defer(() => removeFolder(folder))
const program = process.env['INXT_TEST_ENGINE'] ?? (await linkRedisServer(folder))

/** Commands with one reply each. `@` stands for the client's own prefix. */
const usual = [
  'INCR @n',
  'GET @n',
  'GET @none',
  'HINCRBY @h f 1',
  'HGETALL @h',
  'ZINCRBY @z 0.5 m',
  'RPUSH @l x',
]
const stateful = ['SELECT 0', 'SELECT 1', 'HELLO 2', 'HELLO 3', 'MULTI;INCR @n;EXEC', 'MULTI;INCR @n;DISCARD']
const passing = [
  'WATCH @w',
  'RPUSH @l y;BLPOP @l 0',
  'CLIENT SETNAME @',
  'CLIENT GETNAME',
  'GET',
  'LPOP @h',
  'GET @big',
]
const odd = [
  'SELECT 99',
  'HELLO 9',
  'EXEC',
  'MULTI;DISCARD x;INCR @n;EXEC',
  'MULTI;SELECT 2;DISCARD',
  'RESET',
]

function commandsOf(random: Random, prefix: string): Buffer[] {
  return Array.from({ length: 120 }, () => {
    const share = random.next()
    if (share < 0.02) return [bytesOf(['SET', `${prefix}big`, '\r\n'.repeat(integerBelow(random, 20_000))])]
    const kind = share < 0.025 ? odd : share < 0.1 ? stateful : share < 0.2 ? passing : usual
    const commands = kind[integerBelow(random, kind.length)]!.replaceAll('@', prefix).split(';')
    return commands.map(command => bytesOf(command.split(' ')))
  }).flat()
}

/** Sends the commands in pieces, sometimes waits for the replies, and ends its side without waiting. */
async function converse(socket: Socket, commands: readonly Buffer[], random: Random): Promise<string> {
  const scanner = new RedisScanner('replies')
  let [text, answered] = ['', 0]
  socket.setNoDelay().on('data', (chunk: Buffer) => {
    text += chunk.toString('latin1')
    answered += scanner.count(chunk)
  })
  for (const [i, command] of commands.entries()) {
    while (answered < i && random.next() < 0.7) await once(socket, 'data')
    const cut = random.next() < 0.03 ? command.length - 1 - integerBelow(random, 3) : command.length
    socket.write(command.subarray(0, cut))
    await nextTurn()
    socket.write(command.subarray(cut))
  }
  await once(socket.end(), 'close')
  return text.replaceAll(/id\r\n:\d+/g, 'id')
}

async function logIn({ port }: TestStore): Promise<Socket> {
  const socket = connect(port, '127.0.0.1')
  stack.defer(() => void socket.destroy())
  socket.write('AUTH shop any\r\n')
  await once(socket, 'data')
  return socket
}

describe('shared connections', { skip: toolsMissing('redis-check-rdb', 'bwrap') }, () => {
  let opened: Promise<TestStore[]> | undefined
  const openEdges = () =>
    (opened ??= openTestStores(stack, { edges: 3, settings: { 'redis.engine': program } }))

  test('concurrent clients at all edges get the replies of a bare server', async () => {
    const path = join(folder, 'socket')
    const server = spawn(program, ['--port', '0', '--unixsocket', path, '--save', '', '--dir', folder])
    stack.defer(() => void server.kill())
    const direct = new Redis(path).on('error', () => {})
    await direct.ping().finally(() => direct.disconnect())
    const edges = await openEdges()
    const compare = async (_: unknown, seed: number): Promise<void> => {
      const commands = commandsOf(seededRandom(seed), `${seed}:`)
      const own = await converse(await logIn(edges[seed % 3]!), commands, seededRandom(seed))
      assert.equal(own, await converse(connect(path), commands, seededRandom(seed)), `seed ${seed}`)
    }
    await Promise.all(Array.from({ length: 30 }, compare))
  })

  test('only clients with small replies share, and a slow reader delays nobody and loses nothing', async () => {
    for (const edge of await openEdges()) {
      const other = new Redis({ port: edge.port, username: 'shop', password: 'any' })
      stack.defer(() => other.disconnect())
      const value = 'x'.repeat(500_000)
      await other.set('large', value)
      const socket = await logIn(edge)
      const request = (...words: string[]): Buffer => Buffer.concat(Array(30).fill(bytesOf(words)))
      const ask = async (commands: Buffer, bytes = 1): Promise<string> => {
        const replies = on(socket.resume(), 'data')
        let text = ''
        socket.write(commands)
        for await (const [chunk] of replies) if ((text += chunk).length >= bytes) break
        return text
      }
      const id = (await ask(bytesOf(['CLIENT', 'ID']))).slice(1).trim()
      const isShared = async (): Promise<boolean> => {
        await ask(bytesOf(['CLIENT', 'ID']))
        await ask(request('PING'), 30 * '+PONG\r\n'.length)
        return /cmd=client\|id/.test(`${await other.call('CLIENT', 'LIST', 'ID', id)}`)
      }
      assert.equal(await isShared(), false)
      await eventually('commands use another connection', isShared)
      const replies = ask(request('GET', 'large'), 30 * bytesOf(value).length)
      socket.pause()
      for (let i = 0; i < 20; i++) assert.equal(await other.strlen('large'), value.length)
      socket.resume()
      assert.equal((await replies).length, 30 * bytesOf(value).length)
      assert.equal(await isShared(), false)
    }
  })
})
