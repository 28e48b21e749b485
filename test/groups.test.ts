import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isSystemTest, processesOf, shardOf, testFiles } from './groups.ts'

test('the shards of the system tests contain every file once', () => {
  const files = testFiles().filter(isSystemTest)
  const processes = [...processesOf(files, 'unit'), ...processesOf(files, 'e2e')]
  const shards = ['1/4', '2/4', '3/4', '4/4'].map(shard => shardOf(processes, shard))
  assert.deepEqual(shards.flat(2).sort(), files)
  assert.ok(shards.every(shard => shard.length > 0))
})

test('a shard that does not exist is refused', () => {
  for (const shard of ['0/4', '5/4', '2', '1/0', 'a/b'])
    assert.throws(() => shardOf([], shard), /expected I\/N/)
})
