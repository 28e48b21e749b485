import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { Fault } from '../../fault.ts'
import { topic } from './link.ts'
import { openStream, serveStreams, streamTopic } from './remote-streams.ts'
import { linkPair } from './testing-link.ts'

const streams = streamTopic<string>('test')

async function connected(t: TestContext) {
  const server = createServer({ allowHalfOpen: true })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const { main, thread, close } = linkPair(t)
  serveStreams(main, streams, async host => connect({ host, port, allowHalfOpen: true }))
  const [near, accepted] = await Promise.all([
    openStream(thread, streams, '127.0.0.1'),
    once(server, 'connection'),
  ])
  const far: Socket = accepted[0]
  server.close()
  t.after(() => far.destroy())
  return { near, far, close }
}

test('all bytes arrive in both directions, also after one side has ended', async t => {
  const { near, far } = await connected(t)
  const bytes = randomBytes(3_000_000)
  near.end(bytes)
  far.end(await buffer(far.iterator({ destroyOnReturn: false })))
  assert(bytes.equals(await buffer(near)))
})

test('a reset is an error, never the end of the data', async t => {
  const { near, far } = await connected(t)
  far.resetAndDestroy()
  await assert.rejects(buffer(near), { code: 'net/unreachable' })
})

test('the connection closes with the stream, and with its thread', async t => {
  const [first, second] = [await connected(t), await connected(t)]
  first.near.destroy()
  second.close()
  await Promise.all([first, second].map(({ far }) => once(far.resume(), 'end')))
})

test('a stream that nobody reads stops its source, and a refusal keeps its fault', async t => {
  const { main, thread } = linkPair(t)
  let chunks = 0
  serveStreams(main, streams, async name => {
    if (name !== 'endless') throw new Fault('app/failed', 'it does not run here')
    return new Duplex({
      read() {
        chunks++
        this.push(Buffer.alloc(64 * 1024))
      },
    })
  })
  const roundTrip = topic<undefined>('round trip')
  main.handle(roundTrip, () => {})
  await openStream(thread, streams, 'endless')
  for (let i = 0; i < 50; i++) await thread.call(roundTrip, undefined)
  assert(chunks > 0 && chunks < 8, `${chunks} chunks`)
  await assert.rejects(openStream(thread, streams, 'other'), { code: 'app/failed' })
})
