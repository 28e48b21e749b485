import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import type { ResponseOf } from '../../../base/api/route.ts'
import { utf8 } from '../../../base/bytes.ts'
import { type paymentApi, statementText } from '../api.ts'
import { Ledger, openLedgerFile } from './io/ledger.ts'
import { statementRoute } from './statement-route.ts'

type Page = ResponseOf<typeof paymentApi.statement>

test('a large statement comes in pages, and only on the channel that its signature names', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-ledger-'))
  using database = await openLedgerFile(folder.path)
  const ledger = new Ledger(database, 10)
  const payers = ['a1', 'b2'].map(byte => `0x${byte.repeat(20)}`)
  const uses = payers.flatMap(payer =>
    Array.from({ length: 2500 }, (_, i) => ({
      payer,
      site: `s${i}`,
      service: 'traffic',
      unit: 'bytes',
      amount: 1,
    })),
  )
  for (const start of [10, 20, 30]) ledger.add({ start, prices: { gb: '1' }, servedS: 10, uses }, undefined)
  const operator = new Wallet(`0x${'11'.repeat(32)}`)
  const isOperator = (account: string): boolean => account === operator.address.toLowerCase()
  const [route] = Object.values(
    statementRoute({
      networkId: 'net',
      ledger: async () => ledger,
      isOperator,
      contractOwners: { hasSigned: async () => false },
    }),
  )
  const fields = [
    [
      'Authorization',
      `INXT ${operator.address.toLowerCase()} ${await operator.signMessage(statementText('net', 'holder'))}`,
    ],
  ] as const
  const ask = async (next: Page['next'], peer = 'holder'): Promise<Page> => {
    const body = Readable.from([utf8(JSON.stringify({ from: 0, hasAllPayers: true, next }))])
    const request = { params: {}, query: new URLSearchParams(), client: '192.0.2.1', receivedAt: 0 }
    const answer = await route!.answer({
      ...request,
      fields,
      body,
      peer,
      signal: AbortSignal.timeout(60_000),
    })
    return (answer as { json: Page }).json
  }
  const first = await ask(null)
  const second = await ask(first.next)
  assert.deepEqual([first.next, second.next], [{ payer: payers[1], start: 20 }, null])
  assert.deepEqual(
    [...first.periods, ...second.periods].map(({ payer, start, availablePeriods }) => [
      payer,
      start,
      availablePeriods,
    ]),
    payers.flatMap(payer => [1, 2, 3].map(count => [payer, 10 * count, count])),
  )
  await assert.rejects(ask(null, 'another holder'), { code: 'payment/refused' })
})
