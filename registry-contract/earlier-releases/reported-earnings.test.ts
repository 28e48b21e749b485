import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { UsageReport } from '../payments/usage-report.ts'
import { reportedCharges } from './reported-earnings.ts'

interface Reporting {
  readonly gb: number[]
  readonly unit?: string
  readonly addresses?: string[]
  readonly isVerified?: boolean
}

/** Returns what edge 0 earns in one period, at 2,800 wei for each GB or each 730 GB-hours. */
function earned({ gb, unit = 'bytes', addresses = [], isVerified = true }: Reporting): bigint {
  const keys = gb.map((_, i) => `edge ${i}`)
  const reports = keys.map((peerKey, i): UsageReport => {
    const amount = gb[i]! * (unit === 'bytes' ? 1e9 : 730e9)
    return {
      chainId: 1,
      peerKey,
      owner: peerKey,
      address: addresses[i] ?? `198.18.${i}.1`,
      start: 0,
      prices: { gb: '2800', 'gb-month': '2800' },
      near: keys,
      verified: isVerified ? keys : [],
      uses: [{ site: 'mysite', payer: 'owner', service: 'traffic', unit, amount }],
      signature: '',
    }
  })
  const rules = { periodS: 60, unconfirmedMax: 100n }
  return reportedCharges({ starts: [0], of: () => reports }, rules, 0, keys[0])[0]?.amount ?? 0n
}

test('an edge earns what release 42b76520 computes from the same reports', () => {
  // One period of availability adds a 280th.
  const rows: [what: string, reports: Reporting, wei: bigint][] = [
    ['the median of the others', { gb: [900, 1, 2, 3] }, 5620n],
    ['the lower of two medians', { gb: [1, 1, 2, 3, 4] }, 5620n],
    ['a missing vote is 0, and two witnesses give no bonus', { gb: [9, 1, 2] }, 2800n],
    [
      'one prefix has one vote',
      { gb: [9, 8, 8, 1], addresses: ['192.0.2.1', '198.19.0.1', '198.19.0.2'] },
      2800n,
    ],
    ['stored bytes count among the holders', { gb: [5, 0, 0, 4, 5], unit: 'byte-hours' }, 11_240n],
    ['an edge that nobody verified gets the small amount', { gb: [2, 2, 2, 2], isVerified: false }, 100n],
  ]
  for (const [what, reports, wei] of rows) assert.equal(earned(reports), wei, what)
})
