import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FrequentKeys } from './frequent-keys.ts'

test('when other lists have taken the shared memory, a list still gets a few keys', () => {
  const crowded = { namesPerDoubling: 2, unnamedMax: 4 }
  const space = {
    rules: { requestsMin: 1, namesPerDoubling: 10, unnamedMax: 100, sharedMax: 200, crowded },
    keys: 0,
  }
  const lists = Array.from({ length: 50 }, () => new FrequentKeys(space))
  for (const list of lists) for (let i = 0; i < 90; i++) list.add(`scan-${i}`, 1)
  assert.ok(space.keys >= 200 && space.keys <= 200 + 4 * lists.length, `${space.keys}`)
  const quiet = new FrequentKeys(space)
  quiet.add('mail', 3)
  const stored: string[] = []
  quiet.report((key, { requests }) => stored.push(`${key} ${requests}`))
  assert.deepEqual(stored, ['mail 3'])
  for (const list of [...lists, quiet]) list.clear()
  assert.equal(space.keys, 0)
})
