import assert from 'node:assert/strict'
import { test } from 'node:test'
import { realRandom } from '../../../base/io/secure-random.ts'
import { parseName } from '../../wire/name.ts'
import { ClaimMonitor } from '../claim-monitor.ts'
import { runClaimMonitor } from './run-claim-monitor.ts'

test('a domain is served before the result of its look-up is reported', async () => {
  const token = 'a'.repeat(32)
  const times = { refreshMinMs: 1000, refreshMaxMs: 1000, retryMs: 1000, graceMs: 1000 }
  const limits = { countMax: 1, lookupsMax: 1, perMinMax: 60 }
  const hosts = [{ name: parseName(`${token}.example.com`), addresses: [] }]
  const { promise, resolve } = Promise.withResolvers<string>()
  runClaimMonitor({
    monitor: new ClaimMonitor({ random: realRandom, ...times, ...limits }),
    find: async () => ({ kind: 'delegated', hosts, ttlS: 60, ds: [] }),
    clock: { now: () => 1, after: () => () => {} },
    onChanges: () => resolve('changes'),
    onResult: () => resolve('result'),
  }).claims([{ name: 'example.com', owner: '0xme', site: '0xshop', token }])
  assert.equal(await promise, 'changes')
})
