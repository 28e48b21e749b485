import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ClientState, countShareable } from './client-state.ts'
import { bytesOf } from './redis-protocol.ts'
import { RedisScanner } from './redis-scanner.ts'

const commands = (text: string): Buffer => Buffer.concat(text.split(';').map(one => bytesOf(one.split(' '))))

test('only whole, well-formed commands without state are shareable', () => {
  const both = commands('gEt a;EVAL_RO \r\n 0')
  assert.equal(countShareable(both), 2)
  for (let end = 0; end < both.length; end++)
    assert.equal(countShareable(both.subarray(0, end)), Number(end === 20))
  for (const text of ['GE a', 'GETS a', 'GET a;MULTI', 'BLPOP a 0', `DEL${' a'.repeat(1000)}`])
    assert.equal(countShareable(commands(text)), 0, text)
  const malformed = [
    '*0\r\n',
    '*01\r\n$4\r\nPING\r\n',
    '*1\r\n$04\r\nPING\r\n',
    '*1\n$4\nPING\n',
    '*1\r\n$4\r\nPINGxx',
  ]
  for (const text of [...malformed, 'PING\r\n', `*1\r\n$${'9'.repeat(400)}\r\n`])
    assert.equal(countShareable(Buffer.from(text)), 0, text)
})

test('a client may share again when its own connection is idle and in a known state', () => {
  for (const [sent, received, session] of [
    ['HELLO 3;CLIENT SETINFO a b;SELECT 2', '%0\r\n-ERR\r\n+OK\r\n', '3 2'],
    ['MULTI;GET a;EXEC', '+OK\r\n+QUEUED\r\n*1\r\n$-1\r\n', '2 0'],
    ['MULTI;GET a', '+OK\r\n+QUEUED\r\n', undefined],
    ['BLPOP a 0', '', undefined],
    ['SELECT 99', '-ERR\r\n', undefined],
    ['MULTI;SELECT 1;EXEC', '+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n', undefined],
    ['CLIENT TRACKING on', '+OK\r\n', undefined],
    ['SUBSCRIBE a', '*3\r\n+subscribe\r\n+a\r\n:1\r\n', undefined],
  ] as const) {
    const state = new ClientState()
    state.send(commands(sent))
    for (const byte of Buffer.from(received)) state.receive(Buffer.of(byte))
    assert.equal(state.session, session, sent)
  }
})

test('replies of all types are counted in chunks of any size', () => {
  const simple = [
    '+a-1',
    '-ERR 5',
    ':-3',
    '_',
    ',1.5',
    '#t',
    '(99',
    '$-1',
    '*-1',
    '*0',
    '$0\r\n',
    '$4\r\n*1\r\n',
  ]
  const nested = [
    '=5\r\ntxt:a',
    '!1\r\nx',
    '%1\r\n+a\r\n~2\r\n:1\r\n*1\r\n_',
    '|1\r\n+a\r\n+b\r\n:1',
    '>1\r\n+a',
  ]
  const text = Buffer.from(`${[...simple, ...nested].join('\r\n')}\r\n`)
  for (let size = 1; size <= text.length; size++) {
    const scanner = new RedisScanner('replies')
    let count = 0
    for (let at = 0; at < text.length; at += size) count += scanner.count(text.subarray(at, at + size))
    assert.equal(count, simple.length + nested.length, `${size}`)
  }
})
