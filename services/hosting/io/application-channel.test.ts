import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { TestEdges } from '../../../overlay/io/testing-channel.ts'
import type { Peer } from '../../host.ts'
import { addTestPeer } from '../../io/testing-peers.ts'
import { acceptApplicationStreams, connectToApplication } from './application-channel.ts'

test('an edge reaches an application on a current machine and on an earlier one', async t => {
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
  for (const isEarlier of [false, true]) {
    const machine = await addTestPeer(t, edges, live, isEarlier)
    const visitors = new Set<string>()
    const local = {
      socketOf: (name: string) => (name === 'myapp' ? path : undefined),
      visited: (_: string, from: string) => visitors.add(from),
    }
    const { peer } = await machine.serve(acceptApplicationStreams(machine.host, () => local))
    const stream = await connectToApplication(edge.host, peer, 'myapp', 20_000)
    stream.write('a request')
    assert.equal(await text(stream), 'got a request')
    assert.deepEqual([...visitors], [edge.host.peers.self])
    await assert.rejects(connectToApplication(edge.host, peer, 'other', 20_000))
  }
})
