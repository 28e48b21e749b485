import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { costOf, parsePrices, priceOf, pricesInWords, pricesText } from './prices.ts'

const one = 10n ** 18n

test('a price list is read as written, and anything else is rejected', () => {
  assert.deepEqual(parsePrices(''), {})
  assert.deepEqual(parsePrices('gb=0.01,cpu-hour=2'), { gb: one / 100n, 'cpu-hour': 2n * one })
  for (const text of ['', 'gb=10,gb-month=0.000000000000000001,cpu-hour=100.5'])
    assert.equal(pricesText(parsePrices(text)), text)
  for (const text of ['gb', 'gb=', 'gb=x', 'gb=-1', 'tb=1', 'toString=1', 'gb=1;gb=2'])
    assert.throws(
      () => parsePrices(text),
      error => isFault(error, 'config/invalid'),
      text,
    )
})

test('each unit of the meter costs what its quantity costs', () => {
  const rows = [
    ['traffic', 'bytes', 2 * 10 ** 9],
    ['storage', 'byte-hours', 2 * 730 * 10 ** 9],
    ['hosting', 'requests', 2 * 10 ** 6],
    ['functions', 'cpu-ms', 2 * 3_600_000],
    ['hosting', 'reserved-cpu-ms', 2 * 3_600_000],
  ] as const
  for (const [service, unit, amount] of rows)
    assert.equal(costOf(priceOf({ service, unit })!, BigInt(amount), one), 2n * one, unit)
  assert.equal(priceOf({ service: 'traffic', unit: 'errors' }), undefined)
  assert.equal(priceOf({ service: 'hosting', unit: 'cpu-ms' }), undefined, 'the reservation covers it')
  assert.equal(costOf('gb', 1n, one), 10n ** 9n)
  assert.equal(costOf('gb', 1n, 1n), 0n, 'rounded down')
})

test('prices in words name each quantity that is not free', () => {
  assert.equal(
    pricesInWords(parsePrices('cpu-hour=0.05,gb=10')),
    '10 INXT for a GB sent, 0.05 INXT for an hour of CPU time',
  )
})
