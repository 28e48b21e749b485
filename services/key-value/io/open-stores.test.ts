import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openTestStores } from './testing-stores.ts'

test('no store is created beside an edge of release 0.2.0, which would keep keys of its own', async () => {
  await using stack = new AsyncDisposableStack()
  const stores = await openTestStores(stack, { edges: 2, hasEarlierEdge: true, settings: {} })
  for (const { keysOf, logs } of stores) {
    await assert.rejects(keysOf('site').get('key'), /upgrade all edges to 0\.3\.0 first/)
    assert.equal(logs.of('site').pointer, undefined)
  }
})
