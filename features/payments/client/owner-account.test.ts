import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nodeOf } from '../../../registry-contract/names/label.ts'
import { OwnerAccount } from './owner-account.ts'

test('many names are all accepted, in transactions that fit into a block', async () => {
  const chain = { addresses: { suffixNode: nodeOf('inxt') } }
  const account: OwnerAccount = Reflect.construct(OwnerAccount, [chain, { contracts: { requireTerms() {} } }])
  account.names = async () => Array.from({ length: 450 }, (_, i) => ({ name: `site${i}`, isAccepted: false }))
  const calls = (await account.accept([])).map(change => change.calls)
  assert.deepEqual(
    calls.map(({ length }) => length),
    [200, 200, 50],
  )
  assert.equal(new Set(calls.flat()).size, 450)
})
