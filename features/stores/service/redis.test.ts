// Commands as text over a real socket, with the answers that Redis 7.0 gives.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { text as readText } from 'node:stream/consumers'
import { after, test } from 'node:test'
import { sample, seededRandom } from '../../../base/random.ts'
import { globOf } from './embedded/redis-options.ts'
import { openTestStores } from './io/testing-stores.ts'
import { RedisScanner } from './redis-scanner.ts'

const stack = new AsyncDisposableStack()
after(() => stack.disposeAsync())
const clock = { now: Date.UTC(2026, 11, 1) }
let isValid = true

async function start(siteBytesMax = 5e6): Promise<number> {
  const [edge] = await openTestStores(stack, {
    settings: { 'redis.engine': 'off', 'functions.storeBytesMax': siteBytesMax },
    date: () => clock.now,
    authenticate: (user, password) => (password === `for ${user}` ? () => isValid : undefined),
  })
  return edge!.port
}

async function open(
  port: number,
): Promise<{ socket: Socket; send(text: string, until: string): Promise<string> }> {
  const socket = connect(port, '127.0.0.1')
  await once(socket, 'connect')
  let text = ''
  socket.on('data', chunk => {
    text += chunk.toString('latin1')
  })
  return {
    socket,
    /** Sends text and returns what arrives until it ends with `until`. */
    async send(sent, until) {
      text = ''
      socket.write(sent)
      const signal = AbortSignal.timeout(20_000)
      while (!text.endsWith(until)) await once(socket, 'data', { signal })
      return text
    },
  }
}

/** One command per line. The reply follows the arrow, with spaces for line breaks. */
const conversation = `
SET a 1 → +OK
GET a → $1 1
INCR a → :2
INCRBY a 40 → :42
DECRBY a 2 → :40
INCRBY a 9223372036854775807 → -ERR increment or decrement would overflow
INCRBYFLOAT a 2.5 → $4 42.5
INCR a → -ERR value is not an integer or out of range
APPEND a xyz → :7
STRLEN a → :7
GET missing → $-1
MGET a missing a → *3 $7 42.5xyz $-1 $7 42.5xyz
SET a new XX GET → $7 42.5xyz
SET a other NX → $-1
SETNX b 1 → :1
SETNX b 2 → :0
MSET c 1 d 2 → +OK
EXISTS a b c d e → :4
DEL a b e → :2
TTL c → :-1
TTL a → :-2
EXPIRE c 100 → :1
TTL c → :100
EXPIRE c 50 GT → :0
PERSIST c → :1
TTL c → :-1
SET c 1 EX 10 → +OK
SET c 2 KEEPTTL → +OK
PTTL c → :10000
GETEX c PERSIST → $1 2
EXPIRE c -1 → :1
EXISTS c → :0
SET x 1 EX 0 → -ERR invalid expire time in 'set' command
SET x 1 FOO → -ERR syntax error
SET x 1 EX abc → -ERR value is not an integer or out of range
GETDEL d → $1 2
TYPE d → +none
GET → -ERR wrong number of arguments for 'get' command
LPUSH x 1 → -ERR unknown command 'LPUSH', with args beginning with: 'x' '1' 
SELECT 1 → -ERR DB index is out of range
PING → +PONG
HSET h one 1 two 2 → :2
HSET h one 11 three 3 → :1
HGET h one → $2 11
HMGET h two none → *2 $1 2 $-1
HINCRBY h one 31 → :42
HINCRBYFLOAT h two 0.5 → $3 2.5
HINCRBY h two 1 → -ERR hash value is not an integer
HINCRBYFLOAT h two +inf → -ERR value is NaN or Infinity
HSETNX h one 5 → :0
HDEL h two three none → :2
HGETALL h → *2 $3 one $2 42
HRANDFIELD h 5 WITHVALUES → *2 $3 one $2 42
HLEN h → :1
HEXISTS h one → :1
HSTRLEN h one → :2
HSCAN h 0 MATCH o* → *2 $1 0 *2 $3 one $2 42
HSET h a → -ERR wrong number of arguments for 'hset' command
TYPE h → +hash
SCAN 0 TYPE string → *2 $1 0 *0
GET h → -WRONGTYPE Operation against a key holding the wrong kind of value
INCR h → -WRONGTYPE Operation against a key holding the wrong kind of value
MGET h → *1 $-1
EXPIRE h 10 → :1
HSET h __proto__ x → :1
HGET h __proto__ → $1 x
TTL h → :10
HRANDFIELD h -99999999 → -ERR value is out of range
HRANDFIELD none → $-1
HDEL h one __proto__ → :2
EXISTS h → :0
SETBIT bits 9 1 → :0
SETBIT bits 9 1 → :1
GETBIT bits 9 → :1
STRLEN bits → :2
SETBIT bits 9999999999 1 → -ERR bit offset is not an integer or out of range
SETBIT bits 1 2 → -ERR bit is not an integer or out of range
SET a 1 → +OK
HGET a b → -WRONGTYPE Operation against a key holding the wrong kind of value
DEL a → :1
MSET k1 1 k2 2 → +OK
FLUSHALL → +OK
DBSIZE → :0
MULTI → +OK
INCR credit → -ERR transactions need Valkey or Redis on the edges of this site
EXEC → -EXECABORT Transaction discarded: transactions need Valkey or Redis on the edges of this site
GET credit → $-1
SCAN abc → -ERR invalid cursor
SCAN 0 → *2 $1 0 *0
`

test('commands answer as Redis does', async () => {
  const { send, socket } = await open(await start())
  assert.equal(await send('GET a\r\n', '\r\n'), '-NOAUTH Authentication required.\r\n')
  assert.match(await send('AUTH site wrong\r\n', '\r\n'), /^-WRONGPASS /)
  const hello = '*5\r\n$5\r\nHELLO\r\n$1\r\n2\r\n$4\r\nAUTH\r\n$4\r\nsite\r\n$8\r\nfor site\r\n'
  assert.match(await send(hello, 'modules\r\n*0\r\n'), /^\*14\r\n\$6\r\nserver\r\n/)
  for (const row of conversation.split('\n').filter(Boolean)) {
    const [command, answer] = row.split(' → ')
    const end = answer!.endsWith(' ') ? answer!.length : undefined
    const expected =
      answer!.startsWith('-') || answer!.startsWith('+')
        ? answer!.slice(0, end)
        : answer!.replaceAll(' ', '\r\n')
    assert.equal(await send(`${command}\r\n`, '\r\n').then(text => text), `${expected}\r\n`, command)
  }
  assert.equal(await send('INFO persistence\r\n', '0\r\n\r\n'), '$26\r\n# Persistence\r\nloading:0\r\n\r\n')
  assert.match(await send('INFO server\r\n', '\r\n\r\n'), /redis_version:0\.0\.0/)
  isValid = false
  await once(socket, 'close')
  isValid = true
})

test('a client that ends its side gets its replies, and then the end', async () => {
  const port = await start()
  const login = '*3\r\n$4\r\nAUTH\r\n$4\r\nsite\r\n$8\r\nfor site\r\n'
  const rows = [
    ['', ''],
    ['GET', ''],
    [login, '+OK\r\n'],
    [`${login}INCR n\r\nINCR n\r\n`, '+OK\r\n:1\r\n:2\r\n'],
  ] as const
  for (const [sent, received] of rows)
    assert.equal(await readText(connect(port, '127.0.0.1').end(sent)), received)
})

test('a pipeline keeps its order, and counters lose nothing', async () => {
  const port = await start()
  const clients = await Promise.all([open(port), open(port), open(port)])
  const login = '*3\r\n$4\r\nAUTH\r\n$4\r\nsite\r\n$8\r\nfor site\r\n'
  const lines = 'INCR n\r\n'.repeat(300)
  await Promise.all(clients.map(({ send }) => send(`${login}${lines}ECHO end\r\n`, 'end\r\n')))
  const text = await clients[0]!.send(
    'SET k 1\r\nGET k\r\nSET k 2\r\nGET k\r\nGET n\r\nPING\r\n',
    '+PONG\r\n',
  )
  assert.equal(text, '+OK\r\n$1\r\n1\r\n+OK\r\n$1\r\n2\r\n$3\r\n900\r\n+PONG\r\n')
})

test('each command of a pipeline sees what those before it did', async () => {
  const { send } = await open(await start())
  await send('*3\r\n$4\r\nAUTH\r\n$4\r\nsite\r\n$8\r\nfor site\r\n', '+OK\r\n')
  const random = seededRandom(1)
  const pick = (words: string): string => sample(random, words.split(' '), 1)[0]!
  const keys = new Map<string, string>()
  const text = (value: string | undefined): string =>
    value === undefined ? '$-1\r\n' : `$${value.length}\r\n${value}\r\n`
  const run = (name: string, key: string, i: number): string => {
    const before = keys.get(key)
    if (name === 'FLUSHDB') keys.clear()
    if (name === 'SET') keys.set(key, `${i}`)
    if (name === 'APPEND') keys.set(key, `${before ?? ''}${i}`)
    if (name === 'GETDEL') keys.delete(key)
    if (/^(SET|FLUSHDB)$/.test(name)) return '+OK\r\n'
    return name === 'APPEND' ? `:${keys.get(key)!.length}\r\n` : text(before)
  }
  for (let round = 0; round < 20; round++) {
    const [commands, expected]: [string[], string[]] = [[], []]
    for (let i = 0; i < 40; i++) {
      const [name, key] = [pick('SET SET APPEND APPEND GET GET GETEX GETDEL FLUSHDB'), pick('a b c')]
      const words = name === 'FLUSHDB' ? [name] : [name, key, ...(/SET|APPEND/.test(name) ? [`${i}`] : [])]
      commands.push(`${words.join(' ')}\r\n`)
      expected.push(run(name, key, i))
    }
    assert.equal(await send(`${commands.join('')}PING\r\n`, '+PONG\r\n'), `${expected.join('')}+PONG\r\n`)
  }
})

test('SCAN returns every key once', async () => {
  const { send } = await open(await start())
  await send('*3\r\n$4\r\nAUTH\r\n$4\r\nsite\r\n$8\r\nfor site\r\n', '+OK\r\n')
  for (let i = 0; i < 50; i++) await send(`SET key:${i} x\r\n`, '+OK\r\n')
  await send('SET other x\r\n', '+OK\r\n')
  const found: string[] = []
  let cursor = '0'
  do {
    const text = await send(`SCAN ${cursor} MATCH key:* COUNT 7\r\nPING\r\n`, '+PONG\r\n')
    cursor = /^\*2\r\n\$\d+\r\n(\d+)/.exec(text)![1]!
    found.push(...(text.match(/key:\d+/g) ?? []))
  } while (cursor !== '0')
  assert.equal(found.length, 50)
  assert.equal(new Set(found).size, 50)
})

test('a command that does not fit changes nothing', async () => {
  const { send } = await open(await start(100))
  await send('*3\r\n$4\r\nAUTH\r\n$4\r\nsite\r\n$8\r\nfor site\r\n', '+OK\r\n')
  assert.match(await send(`MSET a 1 b ${'x'.repeat(100)}\r\nGET a\r\n`, '$-1\r\n'), /^-OOM /)
})

test('commands are counted in chunks of any size', () => {
  const text = Buffer.from('*2\r\n$3\r\nGET\r\n$6\r\n*1\r\n$1\r\nPING\r\n\r\n*-1\r\n*1\r\n$0\r\n\r\nGET a\n')
  for (let size = 1; size <= text.length; size++) {
    const counter = new RedisScanner('commands')
    let count = 0
    for (let at = 0; at < text.length; at += size) count += counter.count(text.subarray(at, at + size))
    assert.equal(count, 5, `${size}`)
  }
})

test('patterns', () => {
  const rows = [
    ['h?llo', 'hello', true],
    ['h*llo', 'heeeello', true],
    ['h[ae]llo', 'hillo', false],
    ['h[^e]llo', 'hallo', true],
    ['h[a-c]llo', 'hbllo', true],
    ['a\\*', 'ab', false],
    ['a\\*', 'a*', true],
    ['*a*b', 'xaxxb', true],
    [`${'*a'.repeat(200)}b`, 'a'.repeat(5000), false],
  ] as const
  for (const [pattern, text, expected] of rows) assert.equal(globOf(pattern)(text), expected, pattern)
})

test('malformed input ends the connection with the error of Redis', async () => {
  const port = await start()
  for (const [text, error] of [
    ['*1\r\n+PING\r\n', "expected '$', got '+'"],
    ['*99999999\r\n', 'invalid multibulk length'],
    ['*1\r\n$99999999\r\n', 'invalid bulk length'],
    ['x'.repeat(70_000), 'too big inline request'],
  ] as const) {
    const { socket, send } = await open(port)
    const closed = once(socket, 'close')
    assert.equal(await send(text, '\r\n'), `-ERR Protocol error: ${error}\r\n`)
    await closed
  }
})

test('large commands and replies have limits, and take little memory below them', async () => {
  const port = await start(64e6)
  const { socket, send } = await open(port)
  const word = (text: string): string => `$${text.length}\r\n${text}\r\n`
  const value = word('x'.repeat(1_000_000))
  const mset = (count: number): string =>
    `*${1 + 2 * count}\r\n${word('MSET')}${Array.from({ length: count }, (_, i) => word(`k${i}`) + value).join('')}`
  await send(`*3\r\n${['AUTH', 'site', 'for site'].map(word).join('')}`, '+OK\r\n')
  const before = process.resourceUsage().maxRSS
  assert.equal(await send(mset(16), '\r\n'), '+OK\r\n')
  assert.match(
    await send(`MGET ${'k0 '.repeat(9999)}\r\n`, '\r\n'),
    /^-ERR the reply would be larger than 67108864/,
  )
  // This client asks for 2 GB, and reads none of it until another client has been served.
  const greedy = await open(port)
  await greedy.send(`*3\r\n${['AUTH', 'site', 'for site'].map(word).join('')}`, '+OK\r\n')
  greedy.socket.write(`MGET ${'k0 '.repeat(20)}\r\n`.repeat(100))
  await once(greedy.socket, 'data')
  greedy.socket.pause()
  assert.equal(await send('STRLEN k15\r\n', '\r\n'), ':1000000\r\n')
  greedy.socket.destroy()
  assert.equal(
    await send(mset(17), '\r\n'),
    '-ERR Protocol error: argument 34 makes the command larger than 16777216 bytes\r\n',
  )
  socket.destroy()
  const grownMb = (process.resourceUsage().maxRSS - before) / 1024
  assert(grownMb < 300, `${grownMb} MB`)
})

test('a pattern with an unclosed set is read in linear time', () => {
  const pattern = `[${'\\'.repeat(1000)}`
  assert.equal(globOf(pattern)(`[${'\\'.repeat(500)}`), true)
})
