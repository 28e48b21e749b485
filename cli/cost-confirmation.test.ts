import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFault } from '../base/fault.ts'
import { consentToCost } from '../client/wallet/cost-consent.ts'
import type { CostSummary } from '../client/wallet/gas-cost.ts'
import { confirmCost } from './cost-confirmation.ts'
import { quiet, type Terminal, tableLines } from './terminal.ts'

const one = 10n ** 18n
const gwei = 10n ** 9n
const cost: CostSummary = {
  expenses: [
    { what: 'commit', gas: 50_000, inxt: 0n },
    { what: 'register', gas: 150_000, inxt: 5n * one },
  ],
  gasPrice: { now: 10n * gwei, max: 20n * gwei },
  eth: one,
  inxt: 6n * one,
  payer: '0x01',
}

test('the total and the maximum for gas are shown, and the wallet is limited to it', async () => {
  const lines: string[] = []
  const terminal: Terminal = {
    ...quiet,
    line: (text = '') => lines.push(text),
    table: (head, rows) => lines.push(...tableLines(head, rows)),
  }
  let limit = 0n
  const wallet = { limitGasCost: (wei: bigint) => void (limit = wei) }
  await confirmSpending(wallet, cost, terminal, true)
  assert.equal(limit, (60n * one) / 10_000n)
  assert.deepEqual(lines.filter(Boolean), [
    '            gas      ETH, about  INXT',
    '  commit    50,000   0.0005',
    '  register  150,000  0.0015      5',
    '  total     200,000  0.002       5',
    '\n  At most 0.006 ETH for gas. 0x01 has 1 ETH, 6 INXT.',
  ])
})

test('a balance that is too low is an error, also with --yes', async () => {
  const rows: [changed: Partial<CostSummary>, message: RegExp][] = [
    [{ eth: one / 1000n }, /0x01 has 0\.001 ETH; this costs 0\.002 ETH/],
    [{ inxt: 4n * one }, /0x01 has 4 INXT; this costs 5 INXT/],
    [{ eth: 0n, inxt: 0n }, /has 0 ETH and 0 INXT; this costs 0\.002 ETH and 5 INXT/],
  ]
  for (const [changed, message] of rows) {
    await assert.rejects(
      confirmSpending({ limitGasCost() {} }, { ...cost, ...changed }, quiet, true),
      (error: unknown) => isFault(error, 'wallet/empty') && message.test(error.message),
    )
  }
})

test('a guess and the fee for layer 1 are shown, and the balance must cover that fee', async () => {
  const lines: string[] = []
  const terminal: Terminal = {
    ...quiet,
    line: (text = '') => lines.push(text),
    table: (head, rows) => lines.push(...tableLines(head, rows)),
  }
  const expenses = [{ what: 'create', gas: 100_000, isGuess: true, bytes: 2000, inxt: 0n }]
  const onRollup = { ...cost, expenses, gasPrice: { ...cost.gasPrice, layer1PerByte: 1000n * gwei } }
  let limits: unknown[] = []
  const wallet = { limitGasCost: (...given: unknown[]) => void (limits = given) }
  await confirmSpending(wallet, onRollup, terminal, true)
  assert.deepEqual(limits, [(3n * one) / 1000n, 25n * gwei])
  assert.match(
    lines.join('\n'),
    /fee for layer 1 +0\.002\n +total +100,000 +0\.003\n.*at most 25 gwei per unit of gas/s,
  )
  await assert.rejects(
    confirmSpending(wallet, { ...onRollup, eth: one / 500n }, quiet, true),
    /costs 0\.003 ETH/,
  )
})

function confirmSpending(
  wallet: Parameters<typeof consentToCost>[1],
  cost: Parameters<typeof confirmCost>[0],
  terminal: typeof quiet,
  yes: boolean,
): Promise<void> {
  return consentToCost({ confirm: shown => confirmCost(shown, terminal, yes) }, wallet, cost)
}
