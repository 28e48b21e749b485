import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import type { OriginRequest } from '../../../edge/proxy/origin-messages.ts'
import { createRuntimeClient } from './runtime-client.ts'

const folder = await mkdtemp(join(tmpdir(), 'inxt-runtime-'))
const sockets = new Set<Socket>()
const large = 'x'.repeat(2_000_000)
let connections = 0
const server = createServer(socket => {
  connections++
  sockets.add(socket)
  socket.on('error', () => {})
  socket.on('data', bytes => {
    const [, path = ''] = bytes.toString().split(' ')
    const answer = `HTTP/1.1 200 OK\r\n${decodeURIComponent(path.slice(1))}`.replace('LARGE', large)
    // A second write arrives later, as a stream does.
    const [first = '', ...later] = answer.split('|')
    socket.write(first)
    for (const part of later) setImmediate(() => (part === 'END' ? socket.end() : socket.write(part)))
  })
}).listen(join(folder, 'site'))
await once(server, 'listening')

const other = {
  name: 'http://function',
  request: async () => ({ failure: 'refused', what: 'the other client' }) as const,
  close: async () => {},
}
const client = createRuntimeClient({
  socketPath: join(folder, 'site'),
  ownNames: ['inxt-route'],
  headMs: 10_000,
  idleMs: 10_000,
  other,
})
after(async () => {
  await client.close()
  for (const socket of sockets) socket.destroy()
  server.close()
  await rm(folder, { recursive: true, force: true })
})

const request = (answer: string, more: Partial<OriginRequest> = {}): OriginRequest => ({
  method: 'GET',
  path: `/${encodeURIComponent(answer)}`,
  fields: [['Host', 'mysite']],
  body: undefined,
  upgrade: undefined,
  client: '',
  signal: new AbortController().signal,
  ...more,
})

async function textOf(answer: string, more?: Partial<OriginRequest>): Promise<string> {
  const outcome = await client.request(request(answer, more), [])
  if ('failure' in outcome) return `${outcome.failure}: ${outcome.what}`
  const parts: Uint8Array[] = []
  for await (const part of outcome.body) parts.push(part)
  await outcome.ended
  return `${Buffer.concat(parts)}`
}

test('one connection carries responses of every kind', async () => {
  assert.equal(await textOf('Content-Length: 5\r\n\r\nhello'), 'hello')
  assert.equal(await textOf('Content-Length: 5\r\n|\r\n|hel|lo'), 'hello')
  assert.equal(await textOf('Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n|0\r\n\r\n'), 'abc')
  assert.equal(await textOf(`Content-Length: ${large.length}\r\n\r\nLARGE`), large)
  assert.equal(connections, 1)
  const first = await client.request(request('Content-Length: 5\r\n\r\nhe'), [])
  assert.equal(await textOf('Content-Length: 5\r\n\r\nhello'), 'hello')
  assert.equal(connections, 2, 'the first one is in use')
  assert('body' in first)
  await first.body[Symbol.asyncIterator]().return?.()
  await first.ended
})

test('errors and clients that leave end a connection, and the next request works', async () => {
  assert.match(await textOf('Content-Length: 5\r\n\r\nhello!'), /^broken: .*length/)
  assert.match(await textOf('|END'), /^broken/)
  assert.equal(await textOf('Connection: close\r\n\r\nto the end|END'), 'to the end')
  await assert.rejects(textOf('Content-Length: 5\r\n\r\nhe|END'), /ended its response early/)
  const leaving = new AbortController()
  const waiting = textOf('', { signal: leaving.signal })
  leaving.abort(new Error('left'))
  await assert.rejects(waiting, /left/)
  await assert.rejects(textOf('', { signal: leaving.signal }), /left/)
  assert.match(await textOf('', { upgrade: 'websocket' }), /other client/)
  assert.match(await textOf('', { fields: [['X', 'a\r\nInxt-Route: 1']] }), /other client/)
  assert.equal(await textOf('Content-Length: 5\r\n\r\nhello'), 'hello')
})
