import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Charge } from '../../../registry-contract/payments/bills.ts'
import { detailEarnings, spendingCsv, useByDay } from './payment-sums.ts'

const day = 86_400

function charge(start: number, cost: bigint, uncovered = 0n): Charge {
  const uses = [{ site: 'mysite', service: 'traffic', unit: 'bytes', amount: 1000, cost }]
  return { payer: '0xa', start, amount: cost, uncovered, uses }
}

describe('the spending table', () => {
  const siteIn = (site: string): string =>
    spendingCsv([{ day: '2026-12-24', site, service: 'traffic', wei: '15' }]).split('\r\n')[1]!

  test('has exact amounts', () => {
    assert.equal(siteIn('mysite'), '2026-12-24,mysite,traffic,0.000000000000000015')
  })

  test('has sites that stay text in a spreadsheet', () => {
    for (const site of ['007', '1e5', '2026-12', 'mar-1', 'sept2', '1-may', 'true'])
      assert.ok(siteIn(site).includes(`,"=""${site}""",`), site)
    for (const site of ['shop24', 'marble', 'a-1', 'x1e5'])
      assert.ok(siteIn(site).includes(`,${site},`), site)
  })
})

test('the forecast of an edge counts only whole periods that owners pay for', () => {
  const charges = [charge(0, 3n), charge(day, 5n, 900n), charge(2 * day, 100n)]
  const time = { now: 2 * day + 60, periodS: day / 4 }
  assert.equal(detailEarnings('192.0.2.1', { dues: [], uncovered: 0n, charges }, time).monthWei, `${8 * 15}`)
  assert.equal(detailEarnings('192.0.2.1', { dues: [], uncovered: 0n, charges: [] }, time).monthWei, '0')
})

test('a row of a day has the receipts of each edge, which add up to it', () => {
  const edges = [
    { address: '192.0.2.1', charges: [charge(0, 3n), charge(60, 4n), charge(day, 5n)] },
    { address: '192.0.2.2', charges: [charge(0, 2n)] },
  ]
  const [second, first] = useByDay(edges, 2 * day)
  assert.deepEqual([second!.day, second!.wei, first!.wei], ['1970-01-02', '5', '9'])
  assert.deepEqual(first!.receipts, [
    { edge: '192.0.2.1', payer: '0xa', unit: 'bytes', amount: 2000, wei: '7' },
    { edge: '192.0.2.2', payer: '0xa', unit: 'bytes', amount: 1000, wei: '2' },
  ])
})
