import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toHex, utf8 } from '../../../base/bytes.ts'
import { eventually } from '../../../base/io/eventually.ts'
import { silentLog } from '../../../base/io/log.ts'
import { freshIdentity } from '../../../overlay/io/testing-identity.ts'
import type { Peers } from '../../../services/host.ts'
import { TestClock } from '../../../services/testing-clock.ts'
import { PriceLists } from './edge-prices.ts'

test('prices come from records, when they are needed', async () => {
  const [self, other] = [await freshIdentity(), await freshIdentity()]
  const stored = [{ publisher: other.id, value: utf8('nonsense') }]
  let reads = 0
  const records = {
    publish: async (_: string, value: Uint8Array) => stored.push({ publisher: self.id, value }),
    range: async () => (++reads > 0 ? stored : []),
  } as unknown as Peers['records']
  const lists = new PriceLists(
    { peers: { self: self.id, records }, clock: new TestClock(), log: silentLog },
    { gb: 15n },
  )
  assert.equal(reads, 0)
  await eventually('the prices are read', () => lists.current().size > 0)
  assert.deepEqual(Object.fromEntries(lists.current()), {
    [`0x${toHex(self.publicKey)}`]: { gb: 15n },
  })
  assert.equal(reads, 1)
})
