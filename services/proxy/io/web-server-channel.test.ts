import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Host, Peer } from '../../host.ts'
import { connectToWebServer } from './web-server-channel.ts'

const front = { peer: 'front', address: '192.0.2.1' } as Peer

/** Returns the edge that gets the stream, while the one in front of the web server has left gossip. */
function connect(restrictsEdges: boolean): Promise<unknown> {
  const sites: Partial<Host['sites']> = {
    edgesOf: () => [],
    trustedEdgesOf: () => [],
    registeredEdgesOf: () => [front],
    restrictsEdges: () => restrictsEdges,
  }
  const peers = { members: () => [], isExcluded: () => false, channel: { connect: (peer: string) => peer } }
  const server = { site: 'shop', edge: front.address, scheme: 'http' } as const
  return connectToWebServer({ sites, peers } as unknown as Host, server)
}

test('other edges reach a web server through its edge while that is stopping', async () => {
  assert.equal(await connect(false), front.peer)
  await assert.rejects(connect(true), { code: 'net/unreachable' })
})
