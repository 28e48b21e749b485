import assert from 'node:assert/strict'
import { test } from 'node:test'
import { daysLeft, expectedUntil, fundedUntil } from './funds.ts'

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

test('the balance is never expected to end before the time until which it is funded', () => {
  const funds = { balance: 100n, available: 0n, leaving: 0n, withdrawableAt: 0, dailyMax: 4n }
  assert.equal(expectedUntil(funds, 0n, 10n, 0), fundedUntil(funds, 0))
  assert.equal(expectedUntil(funds, 20n, 2n, 0), 40 * 86_400)
  assert.equal(expectedUntil(funds, 0n, 0n, 0), undefined)
})
