import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type TestContext, test } from 'node:test'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import type { Author } from '../../resolver/changes/change-key.ts'
import { RemoteZone } from './remote-zone.ts'

const id = { network: 'test', domain: 'example.com', owner: `0x${'11'.repeat(20)}` }
const author: Author = { by: 'owner', sign: () => assert.fail('the edit changes nothing') }

/** The edge has an empty log, and knows the claim after it has refused so many reads. */
async function edgeAt(t: TestContext, address: string, refusals: number): Promise<EdgeEndpoint> {
  const server = createServer((_, response) => {
    const isKnown = refusals-- <= 0
    response.statusCode = isKnown ? 200 : 400
    const refusal = { code: 'name/invalid', what: 'example.com is not claimed' }
    response.end(JSON.stringify(isKnown ? { ids: [], changes: [] } : refusal))
  })
  await once(server.listen(0, address), 'listening')
  t.after(() => server.close().closeAllConnections())
  return { address, httpPort: (server.address() as AddressInfo).port }
}

test('a change waits for the second edge to learn of a new claim', async t => {
  const edges = [await edgeAt(t, '127.0.0.1', 0), await edgeAt(t, '127.0.0.2', 2)]
  const zone = await RemoteZone.open(id, edges, { claimMs: 30_000 })
  await zone.change(author, 'nothing', () => {})
  assert.equal(zone.answering.length, 2)
})

test('a change names the edge that never learns of the claim', async t => {
  const edges = [await edgeAt(t, '127.0.0.1', 0), await edgeAt(t, '127.0.0.2', Number.POSITIVE_INFINITY)]
  const zone = await RemoteZone.open(id, edges)
  await assert.rejects(
    zone.change(author, 'nothing', () => {}),
    /do not know the claim: 127\.0\.0\.2$/,
  )
})
