import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chooseDatabase } from './db.ts'

test('outside a project, the choice of a database names the stored ones or the flag', t => {
  const write = t.mock.method(process.stderr, 'write', () => true)
  assert.throws(() => chooseDatabase([]), { hint: /folder of the project.*--database/ })
  assert.throws(() => chooseDatabase(['shop', 'blog']), { message: /shop, blog/, hint: /--database/ })
  assert.equal(chooseDatabase(['shop']), 'shop')
  assert.equal(chooseDatabase(['shop', 'blog'], 'blog'), 'blog')
  assert.equal(write.mock.callCount(), 0)
  assert.equal(chooseDatabase(['shop'], 'DB'), 'DB')
  assert.match(`${write.mock.calls[0]!.arguments[0]}`, /DB is neither a stored database \(shop\)/)
})
