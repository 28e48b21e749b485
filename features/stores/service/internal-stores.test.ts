import assert from 'node:assert/strict'
import { test } from 'node:test'
import { spaceOf } from '../../../services/key-value/value-spaces.ts'
import { openTestStores } from './io/testing-stores.ts'

test('an internal store changes keys only as expected, and shares none with the store of the site', async () => {
  await using stack = new AsyncDisposableStack()
  const edges = await openTestStores(stack, { edges: 2, settings: { 'redis.engine': 'off' } })
  const [one, other] = edges.map(edge => edge.internalKeysOf(spaceOf('shop', 'objects')))
  const [first, second] = [Buffer.from('first'), Buffer.from('second')]
  const changes = [
    { key: 'a', value: first },
    { key: 'b', value: second },
  ]
  assert.equal(await one!.change({ expected: [{ key: 'a' }], changes }), true)
  assert.equal(await other!.change({ expected: [{ key: 'a' }], changes: [{ key: 'b' }] }), false)
  assert.equal(await one!.change({ expected: [{ key: 'a', value: second }], changes: [{ key: 'b' }] }), false)
  assert.equal(await other!.change({ expected: [{ key: 'a', value: first }], changes: [{ key: 'a' }] }), true)
  for (const keys of [one!, other!]) {
    const { entries } = await keys.entries({ prefix: '', after: '', countMax: 10 })
    assert.equal(`${entries.map(({ key, value }) => [key, Buffer.from(value)])}`, 'b,second')
  }
  assert.equal(await edges[0]!.keysOf('shop').get('b'), undefined)
})
