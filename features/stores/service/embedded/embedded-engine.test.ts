import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../../../base/bytes.ts'
import { FairShare } from '../../../../base/limits/fair-share.ts'
import { fixedAccount } from '../store-accounts.ts'
import { EmbeddedEngine } from './embedded-engine.ts'
import { inParts, readRecords, recordOf } from './value-records.ts'

const dayMs = 86_400_000

test('values that have expired take no room when the store opens, and leave its log', async () => {
  const value = utf8('x'.repeat(600))
  const content = await inParts(
    Object.entries({ expired: dayMs, live: 3 * dayMs }).map(([key, expiresAt]) =>
      recordOf(key, { value, metadata: undefined, expiresAt }),
    ),
  )
  let usedBytes = 0
  const account = { ...fixedAccount(1000), setUsed: (bytes: number) => (usedBytes = bytes) }
  const rest = { memory: new FairShare(1e6), random: Math.random, onBug: assert.ifError, space: 'site' }
  const engine = await EmbeddedEngine.open({ ...rest, account, now: () => 2 * dayMs }, content)
  assert.equal(usedBytes, 'live'.length + value.length)
  assert.deepEqual([...(await readRecords([...content, await engine.changes()])).keys()], ['live'])
})
