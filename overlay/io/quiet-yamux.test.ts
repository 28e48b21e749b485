import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import type { StreamMuxer } from '@libp2p/interface'
import { multiaddrConnectionPair } from '@libp2p/utils'
import { yamux } from '@libp2p/yamux'
import { MuxedStream } from './channel-stream.ts'
import { quietYamux } from './quiet-yamux.ts'

const options = { streamOptions: { maxStreamWindowSize: 256 * 1024 } }
const pairs = {
  'between quiet peers': [quietYamux, quietYamux],
  'from a stock peer': [yamux, quietYamux],
  'to a stock peer': [quietYamux, yamux],
} as const

for (const [title, [sending, receiving]] of Object.entries(pairs))
  test(`a transfer of several windows arrives whole ${title}`, async t => {
    const [near, far] = multiaddrConnectionPair({ delay: 0 })
    const sender = sending(options)().createStreamMuxer(near)
    const receiver = receiving(options)().createStreamMuxer(far)
    t.after(() => {
      for (const muxer of [sender, receiver]) muxer.abort(new Error('the test has ended'))
    })
    const opened = once(receiver, 'stream')
    const output = new MuxedStream(await sender.createStream()).on('error', () => {})
    const input = new MuxedStream((await opened)[0].detail).on('error', () => {})
    const writes = [3000, 131_071, 700_000, 1, 300_000].map((bytes, i) => Buffer.alloc(bytes, `write ${i}`))
    const sent = Buffer.concat(writes)
    for (const bytes of writes) output.write(bytes)
    let received = Buffer.alloc(0)
    for await (const chunk of input) {
      received = Buffer.concat([received, chunk])
      if (received.length >= sent.length) break
      await setImmediate()
    }
    assert.ok(received.equals(sent))
  })

test('a connection may end in the moment in which a stream is opened', async () => {
  const [near, far] = multiaddrConnectionPair({ delay: 50 })
  const factory = quietYamux({ enableKeepAlive: false })()
  const muxer = factory.createStreamMuxer(near) as StreamMuxer & { ping(): Promise<number> }
  factory.createStreamMuxer(far)
  // Once the library knows the round trip, it enlarges the window of a young stream, even of a closed one.
  await muxer.ping()
  const opening = muxer.createStream()
  for (const one of [muxer, near]) one.abort(new Error('the direct route has returned'))
  assert.equal((await opening).status, 'aborted')
  // An uncaught exception would fail the test.
  await setImmediate()
})
