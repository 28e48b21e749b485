// Edges on a virtual clock, with real ledgers and the real payment contract.

import assert from 'node:assert/strict'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { eventually } from '../../../base/io/eventually.ts'
import type { Records } from '../../../overlay/records/records.ts'
import { deploymentPresets } from '../../../registry-contract/deployment/parameters.ts'
import { startDevchain } from '../../../registry-contract/io/deployment/testing-chain.ts'
import { periodStart } from '../../../registry-contract/payments/bills.ts'
import { ann, TestNetwork } from '../../../services/testing-host.ts'
import type { Usage, UsageLog } from '../../../services/usage/api/usage.ts'
import { openPayments } from '../edge.ts'
import { Ledger, openLedgerFile } from './io/ledger.ts'

const { periodS } = deploymentPresets.devnet.payments

test('an edge counts use by period, and gets its ledger back from the others after a lost disk', async () => {
  await using stack = new AsyncDisposableStack()
  const chain = stack.adopt(await startDevchain(), one => one.stop())
  const network = new TestNetwork()
  network.owners.set('shop', ann)
  const start = async (number: number) => {
    const folder = join(chain.folder, `edge-${number}`)
    await mkdir(folder)
    const sum = { service: 'traffic', site: 'shop', unit: 'bytes', amount: 0 } satisfies Usage
    const usage = { days: () => ['1970-01-01'], read: () => [sum] } as unknown as UsageLog
    const records = { async publish() {} } as unknown as Records
    const settings = { 'payments.prices': 'gb=0.01' }
    await openPayments(network.start(number, { settings, folder, usage, peers: { records } }), {
      addresses: chain.addresses,
      endpoints: [chain.rpc],
      readKey: async () => undefined,
      contractOwners: { hasSigned: async () => false },
    })
    const database = await openLedgerFile(folder)
    const ledger = new Ledger(database, periodS)
    await eventually('the edge has counted', () => ledger.reading !== undefined)
    const stop = async (): Promise<void> => {
      if (!database.isOpen) return
      database.close()
      await network.stop(number)
    }
    stack.defer(stop)
    const amounts = () => [...ledger.periodsOf(ann, 0)].map(({ start, uses }) => [start, uses[0]!.amount])
    return { folder, sum, ledger, amounts, stop }
  }
  /** The chain answers in real time, so the virtual clock advances in steps. */
  const passUntil = (what: string, isSo: () => boolean) =>
    eventually(what, async () => {
      await network.pass(1000)
      return isSo()
    })
  const [edge] = [await start(1), await start(2), await start(3)]
  const first = periodStart(network.clock.now() / 1000, periodS)
  edge.sum.amount = 700
  await passUntil('the next period has begun', () => edge.ledger.reading!.at >= first + periodS)
  edge.sum.amount = 1000
  await passUntil('both periods are copied', () => edge.ledger.isCopied(first + periodS))
  const expected = [
    [first, 700],
    [first + periodS, 300],
  ]
  assert.deepEqual(edge.amounts(), expected)

  await edge.stop()
  await rm(edge.folder, { recursive: true })
  const replaced = await start(1)
  assert.deepEqual(replaced.amounts(), [])
  await passUntil('the ledger is restored', () => replaced.amounts().length === 2)
  assert.deepEqual(replaced.amounts(), expected)
})
