// The owner's commands and the dashboard must not choose a site's home edge by looking at its empty stores.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../../../base/bytes.ts'
import { runOperation } from '../../../../services/key-value/api/database-requests.ts'
import { objectsApi } from '../../api/objects.ts'
import { valuesApi } from '../../api/values.ts'
import { openTestStores, type TestStore } from '../io/testing-stores.ts'
import { createSiteDatabases } from '../sql/site-databases.ts'
import { createValueRoutes } from '../value-routes.ts'
import { objectRoutes } from './object-routes.ts'

const settings = { 'redis.engine': 'off' } as const
const plain = { metadata: undefined, expiresAt: undefined }
const range = { prefix: '', after: '', countMax: 10 }

function ownerAt({ keysOf, internalKeysOf, isUnused }: TestStore) {
  const publishers = { caller: 'publisher', check: () => ({ isValid: () => true }) }
  const host = { publishers, tenures: { keyOf: String } } as never
  const routes = {
    ...createValueRoutes(host, keysOf, isUnused),
    ...objectRoutes(
      host,
      space => ({ keys: internalKeysOf(space) }) as never,
      async () => [],
    ),
  }
  return async ({ path }: { path: string }, json: object) => {
    const request = { params: { name: 'shop' }, body: [utf8(JSON.stringify(json))] }
    return Object(await routes[`POST ${path}`]!.answer(request as never)).json
  }
}

test('looking at unused stores creates none, and the first user becomes the home edge', async () => {
  await using stack = new AsyncDisposableStack()
  const edges = await openTestStores(stack, { edges: 3, settings })
  const [near, far] = edges as [TestStore, TestStore]
  const ask = ownerAt(far)
  const bucket = { bucket: 'files', isPreview: false }
  const databases = createSiteDatabases(far.internalKeysOf, () => 0)('shop', false)
  assert.deepEqual(await ask(valuesApi.list, range), { keys: [] })
  await assert.rejects(ask(valuesApi.get, { key: 'a' }), /no value with this key/)
  assert.deepEqual(await ask(objectsApi.buckets, bucket), { buckets: [] })
  assert.deepEqual(await ask(objectsApi.list, { ...bucket, ...range }), { objects: [] })
  await assert.rejects(ask(objectsApi.read, { ...bucket, key: 'a', offset: 0 }), /no object with this key/)
  assert.deepEqual(await databases.list(), [])
  assert.deepEqual(await runOperation(databases, 'main', 'points', {}), { points: [] })
  assert.deepEqual(
    edges.flatMap(({ logs }) => logs.spaces()),
    [],
  )

  await near.keysOf('shop').put('a', utf8('1'), plain)
  assert.ok(near.leads('shop'))
  assert.deepEqual(await ask(valuesApi.get, { key: 'a' }), { value: btoa('1') })
})

test('a store is not taken for unused if it has earlier keys, or if most edges are silent', async () => {
  await using stack = new AsyncDisposableStack()
  const [edge, ...others] = await openTestStores(stack, { edges: 3, settings })
  await edge!.earlier.put('shop', 'a', utf8('1'), plain)
  assert.deepEqual(await ownerAt(edge!)(valuesApi.get, { key: 'a' }), { value: btoa('1') })
  for (const other of others) await other.stop()
  assert.equal(await edge!.internalKeysOf('shop objects').exists(), undefined)
  assert.equal(await edge!.isUnused('blog'), false)
})
