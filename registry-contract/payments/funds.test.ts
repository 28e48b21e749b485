import assert from 'node:assert/strict'
import { test } from 'node:test'
import { daysLeft } from './funds.ts'

test('the forecast follows recent bills, and assumes the daily maximum without any', () => {
  const now = 1_800_000_000
  const funds = { balance: 100n, available: 100n, leaving: 0n, withdrawableAt: 0, dailyMax: 50n }
  const bill = (daysAgo: number, amount: bigint) => ({
    start: now - daysAgo * 86_400,
    end: now - (daysAgo - 1) * 86_400,
    amount,
  })
  assert.equal(daysLeft(funds, [], now), 2)
  assert.equal(daysLeft(funds, [bill(20, 20n)], now), 100)
  assert.equal(daysLeft(funds, [bill(20, 20n), bill(2, 40n)], now), 5)
  assert.equal(daysLeft(funds, [bill(1, 500n)], now), 2)
  assert.equal(daysLeft({ ...funds, leaving: 100n }, [bill(20, 20n)], now), 0)
})
