import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { TestEdges } from '../../../../overlay/io/testing-channel.ts'
import { acceptApplicationStreams, connectToApplication } from './application-channel.ts'

test('an edge reaches an application over the channel', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-channel-'))
  t.after(() => rm(folder, { recursive: true }))
  const path = join(folder, 'app')
  const application = createServer(socket => socket.on('data', bytes => socket.end(`got ${bytes}`))).listen(
    path,
  )
  t.after(() => application.close())
  await once(application, 'listening')
  await using edges = new TestEdges()
  const [edge, machine] = [await edges.add(), await edges.add()]
  const visitors: string[] = []
  const local = {
    socketOf: (name: string) => (name === 'myapp' ? path : undefined),
    visited: (_: string, from: string) => visitors.push(from),
  }
  acceptApplicationStreams({ peers: machine }, () => local)
  const connect = (name: string) => connectToApplication({ peers: edge }, machine.peer, name, 20_000)
  const stream = await connect('myapp')
  stream.write('a request')
  assert.equal(await text(stream), 'got a request')
  assert.deepEqual(visitors.splice(0), [edge.peer])
  await assert.rejects(connect('other'), { code: 'app/failed' })
  edges.addresses.delete(edge.peer)
  await assert.rejects(connect('myapp'), /is not a registered edge/)
  assert.deepEqual(visitors, [])
})
