import assert from 'node:assert/strict'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import type { UsageReport } from '../../../registry-contract/payments/usage-report.ts'
import { type ExchangeParts, VoucherExchange } from './voucher-exchange.ts'

const [payer, periodS, now] = [`0x${'a1'.repeat(20)}`, 100, 10_000_000]
const edge = { peerKey: '0xedge', owner: '0xowner', address: '192.0.2.1' }

function exchangeOn(database: DatabaseSync): VoucherExchange {
  const contracts = {
    chainId: 1,
    periodS: async () => periodS,
    entryOf: async () => ({ entry: 1, payout: '0xowner' }),
  }
  const parts = {
    contracts,
    database,
    now: () => now,
    ownerOf: () => payer,
    registered: () => [edge],
    neighbours: () => [],
    peerKey: '0xself',
  }
  return new VoucherExchange(parts as unknown as ExchangeParts)
}

function reportOf(start: number, sites: number): UsageReport {
  const uses = Array.from({ length: sites }, (_, i) => ({
    site: `site-${i}`,
    payer,
    service: 'traffic',
    unit: 'bytes',
    amount: 1,
  }))
  return { ...edge, chainId: 1, start, prices: {}, near: [], verified: [], uses, signature: '' }
}

test('reports must fit the registry, and a month of large ones comes in pages', () => {
  using database = new DatabaseSync(':memory:')
  const exchange = exchangeOn(database)
  const report = reportOf(now - periodS, 1)
  const uses = [{ ...report.uses[0]!, payer: '0xother' }]
  for (const wrong of [
    { owner: '0xother' },
    { address: '192.0.2.2' },
    { chainId: 2 },
    { start: now },
    { start: 0 },
    { start: now - 99 },
    { uses },
  ])
    assert.equal(exchange.accept({ ...report, ...wrong }, periodS), false, JSON.stringify(wrong))
  for (let i = 1; i <= 5; i++) assert.ok(exchange.accept(reportOf(now - i * periodS, 10_000), periodS))
  const first = exchange.page(0, now)
  const second = exchange.page(first.next!, now)
  assert.deepEqual([first.reports.length, second.reports.length, second.next], [4, 1, null])
})

test('an edge approves nothing for an edge that it has never seen run', async () => {
  using database = new DatabaseSync(':memory:')
  const voucher = {
    entry: 1,
    payee: edge.owner,
    start: now - periodS,
    end: now,
    bills: [{ payer, amount: '1' }],
  }
  await assert.rejects(exchangeOn(database).approve(edge.peerKey, voucher), /never seen that edge run/)
})
