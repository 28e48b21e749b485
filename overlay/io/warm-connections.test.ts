import assert from 'node:assert/strict'
import { once } from 'node:events'
import { Duplex } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { eventually } from '../../base/io/eventually.ts'
import type { ChannelStream } from './channel-stream.ts'
import { TestEdges } from './testing-channel.ts'
import { fetchWarmup, warmupService } from './warm-connections.ts'

test('only the first eager stream of a connection causes a warm-up', async t => {
  await using edges = new TestEdges()
  const [a, b, c] = [await edges.add(), await edges.add(), await edges.add()]
  for (const { channel } of [b, c]) channel.listen('wait', { accept: () => () => {} })
  const connect = t.mock.method(a.channel, 'connect')
  await a.channel.connect(c.peer, 'wait')
  for (let i = 0; i < 3; i++) await a.channel.connect(b.peer, 'wait', '', { isEager: true })
  const warmups = () => connect.mock.calls.filter(call => call.arguments[1] === warmupService)
  await eventually('the warm-up has begun', () => warmups().length > 0)
  const stream = (await warmups()[0]!.result)!
  await eventually('the warm-up is over', () => stream.destroyed)
  assert.ok(stream.readableEnded)
  assert.deepEqual(
    warmups().map(call => call.arguments[0]),
    [b.peer],
  )
})

test('only edges get the zeros', async () => {
  await using edges = new TestEdges()
  const [edge, other, stranger] = [await edges.add(), await edges.add(), await edges.add()]
  edges.addresses.delete(stranger.peer)
  assert.equal((await buffer(await other.channel.connect(edge.peer, warmupService))).length, 1024 * 1024)
  await assert.rejects(stranger.channel.connect(edge.peer, warmupService), /is not a registered edge/)
})

test('a warm-up that is too long is cut off', async t => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const stream: Duplex = new Duplex({
    read: () => void setImmediate(() => stream.push(Buffer.alloc(65_536))),
  })
  fetchWarmup(async () => stream as unknown as ChannelStream)
  t.mock.timers.runAll()
  await once(stream, 'close')
  assert.equal(stream.readableEnded, false)
})
