import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type TestContext, test } from 'node:test'
import type { NetworkEdge } from '../../../client/network/network-profile.ts'
import { awaitVersion } from './await-version.ts'

const source = 'mysite.eth'
const current = {
  source,
  root: 'bafkqaaa',
  isCurrent: true,
  isBusy: false,
  problem: null,
  url: 'http://edge',
}

/** Waits for one edge, which leaves its first requests unanswered. */
async function awaitEdge(t: TestContext, missed: number, state: object, deadlineMs = 60_000) {
  let requests = 0
  const server = createServer((_, response) => {
    if (requests++ < missed) response.destroy()
    else response.setHeader('connection', 'close').end(JSON.stringify(state))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  const edge = { address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port } as NetworkEdge
  const monitor = { live: () => [edge], storedBytes: () => 0 }
  return awaitVersion({ monitor, copies: 1, deadlineMs }, 'mysite', source)
}

test('an edge that misses a request is asked again', async t => {
  const [state] = await awaitEdge(t, 2, current)
  assert.equal(state!.root, current.root)
})

test('silence is a timeout, and a problem is a refusal', async t => {
  await assert.rejects(awaitEdge(t, Number.POSITIVE_INFINITY, current, 0), {
    code: 'publish/timeout',
    message: '0 of 1 edges have the version of mysite.eth',
  })
  await assert.rejects(awaitEdge(t, 0, { ...current, isCurrent: false, problem: 'no record' }), {
    code: 'publish/refused',
    message: /no record$/,
  })
})
