import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { createLog } from '../../base/io/log.ts'
import { createSitePolicies } from './edge-policies.ts'

const files: Record<string, string> = { one: 'allow DE', two: 'allow AT', bad: 'allow everybody' }

test('the policy of a version is read in the background; until then that of the previous one counts', async () => {
  const reads: string[] = []
  const { policyOf } = createSitePolicies(
    { log: createLog({ name: 'test', level: 'silent' }) },
    {
      async resolve(root) {
        reads.push(root)
        const text = files[root]
        return text === undefined ? { kind: 'missing' } : { kind: 'file', cid: root, sizeBytes: text.length }
      },
      async *read(root) {
        yield Buffer.from(files[root]!)
      },
    },
  )
  const rows: [root: string, first: string | undefined, later: string | undefined][] = [
    ['one', undefined, 'DE'],
    ['two', 'DE', 'AT'],
    ['none', 'AT', undefined],
    ['bad', undefined, undefined],
  ]
  const allowed = (root: string): string | undefined => {
    const policy = policyOf('site', root)
    return policy && [...policy.allow].join()
  }
  for (const [root, first, later] of rows) {
    assert.equal(allowed(root), first, root)
    for (let i = 0; i < 5; i++) await setImmediate()
    assert.equal(allowed(root), later, root)
  }
  assert.deepEqual(reads, ['one', 'two', 'none', 'bad'])
})
