import assert from 'node:assert/strict'
import { test } from 'node:test'
import { barsOf, sumOf, sumsByCause } from './day-sums.ts'

const use = (day: string, wei: string) => ({ day, site: 'mysite', service: 'traffic', wei })

test('bars show every day, also those without an amount', () => {
  const rows = [
    use('2026-12-23', '30'),
    use('2026-12-23', '10'),
    use('2026-12-21', '20'),
    use('2026-01-01', '99'),
  ]
  const bars = barsOf(rows, Date.UTC(2026, 11, 23, 12), 3)
  assert.deepEqual(bars, [
    { day: '2026-12-21', wei: '20' },
    { day: '2026-12-22', wei: '0' },
    { day: '2026-12-23', wei: '40' },
  ])
  assert.equal(sumOf(rows), '159')
  assert.ok(barsOf([], 0, 2).every(({ wei }) => wei === '0'))
})

test('causes are sums of all days, largest first', () => {
  const rows = [
    use('2026-12-23', '10'),
    { ...use('2026-12-23', '60'), service: 'storage' },
    use('2026-12-22', '30'),
  ]
  assert.deepEqual(sumsByCause(rows), [
    { site: 'mysite', service: 'storage', wei: '60', share: 0.6 },
    { site: 'mysite', service: 'traffic', wei: '40', share: 0.4 },
  ])
})
