import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { createPinnedServer } from '../../base/io/pinned/testing-server.ts'
import { awaitSharedValues, handOverCopies, type StoringEdge } from './hand-over-copies.ts'

const copies = [
  { root: 'bliveversion', site: 'shop' },
  { root: 'bkeptversion', site: 'shop' },
]

/** The edge has the live version, and stores what it is asked to if it has space. */
async function edgeWith(t: TestContext, hasSpace: boolean): Promise<StoringEdge> {
  const stored = ['bliveversion']
  const server = createPinnedServer(async (request, response) => {
    const asked = request.method === 'POST' ? ((await json(request)) as { roots: string[] }).roots : []
    if (hasSpace) stored.push(...asked)
    response.setHeader('connection', 'close').end(JSON.stringify({ copies: stored.map(root => ({ root })) }))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close())
  return { peerKey: server.peerKey, address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }
}

test('the hand-over ends when another edge has fetched what it lacked', async t => {
  const others = [await edgeWith(t, false), await edgeWith(t, true)]
  await assert.doesNotReject(handOverCopies({ copies, others }))
})

test('versions that no other edge takes are named', async t => {
  await assert.rejects(handOverCopies({ copies, others: [await edgeWith(t, false)], patienceMs: 500 }), {
    code: 'content/missing',
    message: 'no other edge stores shop (bkeptversion)',
  })
  await assert.rejects(handOverCopies({ copies, others: [] }), /bliveversion.*bkeptversion/)
})

test('an edge stays until it has passed its values on', async t => {
  const answers = [['shop'], ['shop'], []]
  const server = createPinnedServer((_, response) => {
    response.setHeader('connection', 'close').end(JSON.stringify({ sites: answers.shift() }))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close())
  const edge = {
    peerKey: server.peerKey,
    address: '127.0.0.1',
    httpPort: (server.address() as AddressInfo).port,
  }
  await assert.rejects(awaitSharedValues(edge, 0), /no other edge has the secrets or values of shop/)
  await awaitSharedValues(edge)
  assert.deepEqual(answers, [])
  await once(server.close(), 'close')
  await assert.rejects(awaitSharedValues(edge), { code: 'net/unreachable' })
})

test('an edge cannot leave without an answer about its values', async t => {
  const server = createPinnedServer((_, response) => {
    response.writeHead(500, { connection: 'close' }).end()
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close())
  const httpPort = (server.address() as AddressInfo).port
  const edge = { peerKey: server.peerKey, address: '127.0.0.1', httpPort }
  await assert.rejects(awaitSharedValues(edge), { code: 'edge/failed' })
})
