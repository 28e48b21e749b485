import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { targetOf } from '../../../base/api/route.ts'
import { TestEdges } from '../../../overlay/io/testing-channel.ts'
import type { Peer } from '../../host.ts'
import { requestChannel } from '../../io/secure-channel.ts'
import { connectChannel } from '../../io/secure-socket.ts'
import { addTestPeer } from '../../io/testing-peers.ts'
import { hostingApi } from '../api.ts'
import { acceptApplicationStreams, connectToApplication } from './application-channel.ts'

test('an edge reaches an application over the channel, and one of release 0.2.0 over HTTP', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-channel-'))
  t.after(() => rm(folder, { recursive: true }))
  const path = join(folder, 'app')
  const application = createServer(socket => socket.on('data', bytes => socket.end(`got ${bytes}`))).listen(
    path,
  )
  t.after(() => application.close())
  await once(application, 'listening')
  await using edges = new TestEdges()
  const live: Peer[] = []
  const edge = await addTestPeer(t, edges, live)
  await edge.serve({})
  const machine = await addTestPeer(t, edges, live)
  const visitors: string[] = []
  const local = {
    socketOf: (name: string) => (name === 'myapp' ? path : undefined),
    visited: (_: string, from: string) => visitors.push(from),
  }
  const { peer, address, httpPort } = await machine.serve(acceptApplicationStreams(machine.host, () => local))
  const overChannel = (name: string) => connectToApplication(edge.host, peer, name, 20_000)
  const overHttp = (name: string, peers = edge.host.peers, now = Date.now) =>
    connectChannel({
      ...requestChannel({ ...peers, now }, peer, name),
      edge: { address, httpPort },
      path: targetOf(hostingApi.connection, { params: { name } }),
      timeoutMs: 20_000,
    })
  for (const connect of [overChannel, overHttp]) {
    const stream = await connect('myapp')
    stream.write('a request')
    assert.equal(await text(stream), 'got a request')
    assert.deepEqual(visitors.splice(0), [edge.host.peers.self])
    await assert.rejects(connect('other'))
  }
  const outsider = (await addTestPeer(t, edges, live)).host.peers
  await assert.rejects(overHttp('myapp', outsider), 'it is no member')
  await assert.rejects(overHttp('myapp', { ...edge.host.peers, sign: outsider.sign }), 'it is forged')
  await assert.rejects(
    overHttp('myapp', edge.host.peers, () => Date.now() - 3_600_000),
    'it is old',
  )
  assert.deepEqual(visitors, [])
  const earlier = await addTestPeer(t, edges, live, true)
  await earlier.serve(acceptApplicationStreams(earlier.host, () => local))
  await assert.rejects(
    connectToApplication(edge.host, earlier.host.peers.self, 'myapp', 20_000),
    /before 0\.3\.0/,
  )
})
