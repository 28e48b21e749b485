import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createServer as createHttp2Server } from 'node:http2'
import { type Server, Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { listen } from '../testing-proxy.ts'
import { raceConnections } from './connection-race.ts'
import { createOrigin } from './origin-client.ts'

for (const http2 of [false, true])
  test(`requests over HTTP/${http2 ? 2 : 1} leave a busy connection when the name moves`, async t => {
    let now = 0
    t.mock.method(performance, 'now', () => now)
    const serverOf = (name: string): Server =>
      http2 ? createHttp2Server((_, to) => to.end(name)) : createServer((_, to) => to.end(name))
    const port = await listen(t, serverOf('old'))
    const next = serverOf('new').listen(port, '127.0.0.2')
    await once(next, 'listening')
    let address = '127.0.0.1'
    const guard = { permits: () => true, resolve: async () => [address] }
    const timeouts = { connectMs: 20_000, headMs: 20_000, idleMs: 20_000 }
    const origin = createOrigin({ url: `http://origin.example:${port}`, http2, guard, ...timeouts })
    t.after(() => origin.close().then(() => next.close()))
    const read = async (): Promise<string> => {
      const request = {
        method: 'GET',
        path: '/',
        fields: [],
        body: undefined,
        upgrade: undefined,
        client: '',
      }
      const outcome = await origin.request({ ...request, signal: t.signal })
      return 'failure' in outcome ? outcome.what : text(outcome.body)
    }
    assert.equal(await read(), 'old')
    address = '127.0.0.2'
    now += 1000
    assert.deepEqual(await Promise.all([read(), read()]), ['new', 'new'])
  })

test('a distant address keeps its chance while others are tried', async t => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const sockets: Socket[] = []
  const connect = (): Socket => sockets[sockets.push(new Socket()) - 1]!
  const race = raceConnections(['distant', 'unreachable', 'silent'], connect, t.signal)
  t.mock.timers.tick(250)
  sockets[1]!.emit('error', new Error('ENETUNREACH'))
  t.mock.timers.tick(4000)
  sockets[0]!.emit('connect')
  assert.equal((await race).address, 'distant')
  assert.deepEqual(
    sockets.map(({ destroyed }) => destroyed),
    [false, true, true],
  )
})
