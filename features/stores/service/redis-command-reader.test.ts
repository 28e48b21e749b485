import assert from 'node:assert/strict'
import { test } from 'node:test'
import { integerBelow, seededRandom } from '../../../base/random.ts'
import { type CommandLimits, CommandReader } from './redis-command-reader.ts'

const limits: CommandLimits = {
  argumentsMax: 100,
  argumentBytesMax: 1000,
  commandBytesMax: 2500,
  reserve: () => true,
}
const encode = (words: readonly string[]): string =>
  `*${words.length}\r\n${words.map(word => `$${word.length}\r\n${word}\r\n`).join('')}`

function readAll(chunks: readonly string[], given = limits): (string[] | string)[] {
  const reader = new CommandReader()
  const found: (string[] | string)[] = []
  for (const chunk of chunks) {
    reader.push(Buffer.from(chunk, 'latin1'))
    for (let next = reader.next(given); next !== undefined; next = reader.next(given)) {
      if ('error' in next) return [...found, next.error]
      found.push(next.args.map(word => word.toString('latin1')))
    }
  }
  return found
}

test('commands are the same however they are cut into chunks', () => {
  const random = seededRandom(1)
  const commands = [['SET', 'a', 'x\r\n$1\r\n'.repeat(100)], [], ['GET', ''], ['PING']]
  const text = `${commands.map(encode).join('')}ECHO  hello\r\n${encode(['QUIT'])}`
  for (let round = 0; round < 200; round++) {
    const chunks: string[] = []
    for (let at = 0; at < text.length; at += chunks.at(-1)!.length)
      chunks.push(text.slice(at, at + 1 + integerBelow(random, round + 1)))
    assert.deepEqual(readAll(chunks), [...commands, ['ECHO', 'hello'], ['QUIT']])
  }
})

test('a command is refused from its lengths, before the bytes arrive', () => {
  const value = 'x'.repeat(1000)
  const start = encode(['MSET', 'a', value, 'b', value, 'c', value]).slice(0, -1002)
  assert.deepEqual(readAll([start]), ['argument 6 makes the command larger than 2500 bytes'])
  assert.deepEqual(readAll(['*2\r\n$3\r\nGET\r\n$1000\r\n'], { ...limits, reserve: bytes => bytes < 1000 }), [
    'no memory for argument 1: too many large commands are in progress',
  ])
})

test('a value in small chunks is copied a few times, not once for each chunk', t => {
  const allocations = t.mock.method(Buffer, 'allocUnsafe')
  const value = 'x'.repeat(1_000_000)
  const large = { ...limits, argumentBytesMax: 1e6, commandBytesMax: 2e6 }
  assert.deepEqual(readAll(encode(['SET', 'a', value]).match(/.{1,100}/gs)!, large), [['SET', 'a', value]])
  const bytes = allocations.mock.calls.reduce((sum, call) => sum + call.arguments[0], 0)
  assert(bytes > value.length && bytes < 5 * value.length, `${bytes} bytes`)
})
