import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { edgeApi } from '../../base/api/edge.ts'
import type { RouteDefinition } from '../../base/api/route.ts'
import type { TestRequest } from '../../edge/testing-routes.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import { createRegistryRoutes } from './registry-routes.ts'

/** `read` counts how often an entry is looked at. */
function entries(count: number, read: () => void) {
  return Array.from({ length: count }, (_, i) => ({
    get name() {
      read()
      return `shop${i}.example`
    },
    get address() {
      read()
      return '192.0.2.1'
    },
    ipv6: '',
    owner: '0x1',
    site: `0x${i}`,
  }))
}

function routesOf(file = '', read = (): void => {}) {
  const list = entries(100, read)
  const registry = { edges: () => list, claims: () => list, labelOf: (site: string) => `label ${site}` }
  const options = { registry, changeBlocks: {}, file, now: () => 0 }
  const routes = createRegistryRoutes(options as unknown as Parameters<typeof createRegistryRoutes>[0])
  return (route: RouteDefinition, request: TestRequest) => callRoute(routes, route, request)
}

test('requests for edges and claims do not look at all of them again', async () => {
  let reads = 0
  const get = routesOf('', () => reads++)
  for (let i = 0; i < 100; i++) {
    const claims = await get(edgeApi.domainClaims, { params: { domain: 'shop7.example' } })
    assert.deepEqual(claims, { claims: [{ owner: '0x1', label: 'label 0x7' }] })
    const edges = await get(edgeApi.edges, {})
    assert.equal((edges as { edges: [] }).edges.length, 100)
  }
  assert.ok(reads <= 300, `${reads}`)
})

test('one client cannot take all copies of the registry', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-registry-'))
  try {
    const file = join(folder, 'registry')
    writeFileSync(file, 'names')
    const get = routesOf(file)
    const begin = async (client: string) => {
      const stream = (await get(edgeApi.registry, { client })) as AsyncIterable<Uint8Array>
      const bytes = stream[Symbol.asyncIterator]()
      await bytes.next()
      return bytes
    }
    const begun = [await begin('192.0.2.1'), await begin('192.0.2.1')]
    await assert.rejects(begin('192.0.2.1'), { code: 'net/limited' })
    begun.push(await begin('192.0.2.2'))
    await begun[0]!.return!()
    begun.push(await begin('192.0.2.1'))
    for (const bytes of begun) await bytes.return!()
  } finally {
    rmSync(folder, { recursive: true })
  }
})
