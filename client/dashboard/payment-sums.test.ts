import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Earning } from '../../registry-contract/payments/calculate-earnings.ts'
import { receiptsOf, spendingCsv, summarizeAccount, summarizeEarnings } from './payment-sums.ts'

const day = 86_400
const [payer, stranger] = ['0xa', '0xb']

function earning(start: number, cost: bigint, by = payer, site = 'mysite'): Earning {
  const use = { site, payer: by, service: 'traffic', unit: 'bytes', amount: 1000, cost }
  return { peerKey: '0x1', payer: by, start, amount: cost, isConfirmed: start > 0, uses: [use] }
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

test('an account shows its own spending, and until when it lasts', () => {
  const state = { balance: 10n, dailyMax: 2n, leaving: 4n, withdrawableAt: 0 }
  const all = [earning(0, 3n), earning(30, 4n), earning(day, 5n), earning(day, 9n, stranger)]
  const account = summarizeAccount(payer, state, all, 2 * day)
  assert.equal(account.fundedUntil, 5 * day * 1000)
  assert.deepEqual(
    account.spending.map(({ day: of, wei }) => [of, wei]),
    [
      ['1970-01-02', '5'],
      ['1970-01-01', '7'],
    ],
  )
})

test('an edge shows what is due, what nobody pays, and a forecast', async () => {
  const earnings = [earning(0, 3n), earning(day, 5n), earning(day, 9n, stranger)]
  const sources = {
    now: 2 * day,
    peerKey: '0x1',
    address: '192.0.2.1',
    reports: new Map(),
    earnings,
    payments: [{ start: 0, end: day, amount: 2n }],
    hasApprovers: async (one: string) => one === payer,
  }
  const { dueWei, dueSince, lostWei, paidWei, monthWei } = await summarizeEarnings(sources)
  assert.deepEqual([dueWei, dueSince, lostWei, paidWei], ['5', day * 1000, '9', '2'])
  assert.equal(monthWei, `${17 * 15}`, '17 in two days')
  assert.equal((await summarizeEarnings({ ...sources, earnings: [] })).monthWei, '0')
})

test('a row opens to the reports behind it, whose amounts have the same sum', () => {
  const earnings = [earning(0, 3n), earning(60, 4n), earning(60, 4n, stranger), earning(day, 5n)]
  const edges = [{ peerKey: '0x1', addresses: ['2001:db8::1'], httpPort: 80 }]
  const row = { day: '1970-01-01', site: 'mysite', service: 'traffic' }
  assert.deepEqual(receiptsOf(earnings, edges, { ...row, payer }), [
    {
      edge: '2001:db8::1',
      payer,
      unit: 'bytes',
      amount: 2000,
      wei: '7',
      isConfirmed: false,
      url: 'http://[2001:db8::1]:80/inxt/usage-reports?from=0&until=61',
    },
  ])
  assert.equal(receiptsOf(earnings, edges, { ...row, peerKey: '0x1' }).length, 2)
  assert.deepEqual(receiptsOf(earnings, edges, { ...row, peerKey: '0x2' }), [])
})
