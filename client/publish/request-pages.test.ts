import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { type TestContext, test } from 'node:test'
import type { NetworkEdge } from '../network/network-profile.ts'
import type { PublishRequest } from './publish.ts'
import { pageWarnings, requestPages } from './request-pages.ts'

const file = new URL('../../test/releases/0.10.0/responses.json', import.meta.url)
const status = JSON.stringify(JSON.parse(readFileSync(file, 'utf8'))['GET /inxt/status'])
const [far, near] = ['127.0.0.1', '127.0.0.2']

/** Returns the edge that gets the request for the start page. The far one is the holder, and reports late. */
async function visitedEdge(t: TestContext, version: object): Promise<string> {
  const visit = Promise.withResolvers<string>()
  const open = async (address: string): Promise<NetworkEdge> => {
    const server = createServer(async ({ url }, response) => {
      if (url === '/') visit.resolve(address)
      if (address === far) await visit.promise
      response.end(url === '/' ? 'page' : status)
    })
    t.after(() => server.close().closeAllConnections())
    await once(server.listen(0, address), 'listening')
    return { address, httpPort: (server.address() as { port: number }).port } as NetworkEdge
  }
  const edges = [await open(far), await open(near)]
  const done = { urls: ['http://shop.example.test/'], holders: [far], ...version }
  await requestPages({ network: { edges } } as unknown as PublishRequest, done as never)
  return visit.promise
}

const live = { liveAt: new Set([far, near]) }

test('the start page of a live function is requested at the nearest edge, which may become its home', async t => {
  assert.equal(await visitedEdge(t, { ...live, serverCode: {} }), near)
})

test('that of a static site or a preview is requested at an edge that stores it', async t => {
  assert.equal(await visitedEdge(t, live), far)
  assert.equal(await visitedEdge(t, { serverCode: {} }), far)
})

test('a start page that fails is a warning, unless its Worker has no public route', () => {
  const pages = [
    { status: 302, about: '/en/' },
    { status: 404, about: '', isUnrouted: true },
    { status: 500, about: 'a function threw an error' },
    { status: null, about: '' },
  ] as const
  assert.deepEqual(
    pages.map(startPage => pageWarnings({ startPage })),
    [[], [], ['the start page answers 500: a function threw an error'], ['the start page does not answer']],
  )
})
