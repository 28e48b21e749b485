import assert from 'node:assert/strict'
import { test } from 'node:test'
import { barsOf, inxtText, sumOf, sumsByCause } from './format-amounts.ts'

const use = (day: string, wei: string) => ({ day, site: 'mysite', service: 'traffic', wei })

test('small amounts are not shown as nothing', () => {
  assert.equal(inxtText('0'), '0')
  assert.equal(inxtText('1'), '< 0.000001')
  assert.equal(inxtText(`${25n * 10n ** 17n}`), '2.5')
})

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
