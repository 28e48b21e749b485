import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { type TestContext, test } from 'node:test'
import { createPinnedServer } from '../../base/io/pinned/testing-server.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { liveEdges } from './status.ts'

const file = new URL('../../test/releases/0.10.0/responses.json', import.meta.url)
const recorded = JSON.parse(readFileSync(file, 'utf8'))['GET /inxt/status']
const ofNetwork = (sequencer: string | undefined) => ({
  ...recorded,
  chain: { ...recorded.chain, sequencer },
})
const tooOld = { message: /^127.0.0.1 runs inxt 0.9.0, which is too old/, hint: /release 0.10.0 first/ }

async function edgeWith(t: TestContext, status: object): Promise<NetworkEdge> {
  const server = createPinnedServer((_, response) => response.end(JSON.stringify(status)))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const httpPort = (server.address() as AddressInfo).port
  const ports = { httpPort, dnsPort: 0, httpsPort: 0, overlayPort: 0 }
  return { number: 1, pid: 0, address: '127.0.0.1', ...ports, peerKey: server.peerKey }
}

test('an edge that is too old stops a private network, and only counts as silent in an open one', async t => {
  const old = await edgeWith(t, { version: '0.9.0' })
  const open = await edgeWith(t, ofNetwork(undefined))
  assert.deepEqual(await liveEdges({ edges: [old, open] }), [open])
  await assert.rejects(liveEdges({ edges: [old, await edgeWith(t, ofNetwork('127.0.0.1'))] }), tooOld)
  await assert.rejects(liveEdges({ edges: [old] }), tooOld)
})

test('the previous release and later ones are accepted', async t => {
  for (const version of ['0.10.0', '0.11.0', '1.0.0-rc.1']) {
    const edge = await edgeWith(t, { ...recorded, version })
    assert.deepEqual(await liveEdges({ edges: [edge] }), [edge])
  }
})
