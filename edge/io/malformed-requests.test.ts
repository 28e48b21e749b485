import assert from 'node:assert/strict'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { afterEach, describe, test } from 'node:test'
import { realClock } from '../../base/io/clock.ts'
import { createTestIngress } from '../transcripts/testing-sites.ts'
import { dial, get, ingressOf, last, raw, start, stopAll, waiting } from './testing-server.ts'

afterEach(stopAll)

describe('strictness', () => {
  const refused: [title: string, text: string, status: number][] = [
    ['two Hosts', get('/', 'Host: evil.example', last), 400],
    ['no Host', 'GET / HTTP/1.1\r\nConnection: close\r\n\r\n', 400],
    ['a length beside chunks', `${post('Content-Length: 5', 'Transfer-Encoding: chunked')}0\r\n\r\n`, 400],
    ['chunks beside a length', `${post('Transfer-Encoding: chunked', 'Content-Length: 5')}0\r\n\r\n`, 400],
    ['two lengths', `${post('Content-Length: 5', 'Content-Length: 6')}hello`, 400],
    ['a length with a sign', `${post('Content-Length: +5')}hello`, 400],
    ['chunks that are not last', `${post('Transfer-Encoding: chunked, identity')}0\r\n\r\n`, 400],
    ['a space before the colon', get('/', 'X-A : b', last), 400],
    ['a folded line', get('/', 'X-A: b\r\n c', last), 400],
    ['bare line feeds among others', 'GET / HTTP/1.1\nHost: welcome.inxt\r\n\r\n', 400],
    ['a NUL in a field', get('/', 'X-A: b\0c', last), 400],
    ['no HTTP at all', '\x16\x03\x01\x02\x00\x01\x00', 400],
    ['a head that is too long', get('/', `X-A: ${'a'.repeat(90_000)}`, last), 431],
    ['more fields than anybody needs', get('/', ...Array<string>(120).fill('X-A: b'), last), 431],
    ['a tunnel', 'CONNECT evil.example:443 HTTP/1.1\r\nHost: evil.example:443\r\n\r\n', 405],
  ]
  for (const [title, text, status] of refused) {
    test(`${title}: ${status}, and the connection ends`, async () => {
      const { port } = await start(createTestIngress())
      const got = await raw(port, text)
      assert.deepEqual(
        [...got.matchAll(/HTTP\/1\.1 (\d+)/g)].map(match => Number(match[1])),
        [status],
        got,
      )
    })
  }

  test('an unread body is not parsed as the next request', async () => {
    const { port } = await start(createTestIngress())
    const hidden = get('/style.css')
    const got = await raw(port, `${get('/', last, `Content-Length: ${hidden.length}`)}${hidden}`)
    assert.equal([...got.matchAll(/HTTP\/1\.1/g)].length, 1)
  })

  test('an incomplete request gets a 408', async t => {
    // A client that has sent nothing gets no response, so time stands still until the server has the first bytes.
    let accepted: Socket | undefined
    const onAccept = (event: unknown) => (accepted = (event as { socket: Socket }).socket)
    subscribe('net.server.socket', onAccept)
    t.after(() => unsubscribe('net.server.socket', onAccept))
    const { now } = realClock
    const startedAt = now()
    t.mock.method(realClock, 'now', () => (accepted?.bytesRead ? now() : startedAt))
    const { port } = await start(createTestIngress(), { headTimeoutMs: 100 })
    assert.match(await raw(port, 'GET / HTTP/1.1\r\nHost: welc'), /^HTTP\/1\.1 408 /)
  })

  test('a client at its limit of connections loses an idle one for a new one, but none in use', async () => {
    const requested = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    let requests = 0
    const content = waiting(() => requested[requests++]?.resolve())
    const { port, counts } = await start(ingressOf({ content }), { connectionsPerClientMax: 2 })
    dial(port).write(get('/slow'))
    await requested[0]!.promise
    const idle = dial(port)
    await once(idle, 'connect')
    const closed = once(idle, 'close')
    dial(port).write(get('/slow'))
    await Promise.all([closed, requested[1]!.promise])
    assert.equal(await raw(port, get('/style.css')), '')
    assert.deepEqual([counts()['http.displaced'], counts()['http.refused']], [1, 1])
  })
})

function post(...fields: string[]): string {
  return ['POST / HTTP/1.1', 'Host: welcome.inxt', ...fields, '', ''].join('\r\n')
}
