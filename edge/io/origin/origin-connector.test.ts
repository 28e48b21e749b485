import assert from 'node:assert/strict'
import { duplexPair } from 'node:stream'
import { test } from 'node:test'
import { Connector, failureOf } from './origin-connector.ts'

test('a failed connection does not tell visitors the address of the origin', () => {
  const error = new Error('connect ECONNREFUSED 192.0.2.7:80')
  const { what } = failureOf(Object.assign(error, { code: 'ECONNREFUSED', syscall: 'connect' }), false)
  assert.equal(what, 'its port is closed')
})

test('the errors of DNS and TLS are put into plain words', () => {
  const causeOf = (code: string, more: object): string =>
    failureOf(Object.assign(new Error(`raw ${code} 192.0.2.7`), { code, ...more }), false).what
  assert.equal(causeOf('ENOTFOUND', { syscall: 'queryA' }), 'its host name has no address in DNS')
  assert.equal(causeOf('ECONNREFUSED', { syscall: 'queryA' }), 'DNS does not answer for its host name')
  assert.equal(causeOf('EACCES', { syscall: 'connect' }), 'the edge has no permission to connect to it')
  assert.equal(causeOf('EPROTO', { syscall: 'connect' }), 'connecting to it failed (EPROTO)')
  assert.equal(causeOf('ERR_SSL_X', { reason: 'no shared cipher' }), 'TLS failed (no shared cipher)')
})

test('a TLS handshake that hangs in a tunnel is a timeout', async () => {
  const connector = new Connector('https://a.example', {
    connectMs: 10,
    connect: async () => duplexPair()[0],
  })
  const error = await connector.open('http/1.1', 'a.example').catch(error => error)
  assert.deepEqual(failureOf(error, false), {
    failure: 'down',
    what: 'the connection timed out',
    isTimeout: true,
  })
})
