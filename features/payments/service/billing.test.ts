import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { Billing } from './billing.ts'

test('a check of credit that the chain interrupts is made up completely', async () => {
  let failing: string | undefined = 'bob'
  const use = { service: 'traffic', unit: 'bytes', amount: 1e9, isAccepted: false }
  const billing = new Billing({
    periodS: 30,
    registeredOwner: () => 'operator',
    ledger: {
      payers: () => ['ann', 'bob'],
      unaccepted: () => [],
      periodsOf: (payer: string) => [
        { payer, start: 0, prices: { gb: 5n }, availablePeriods: 0, uses: [{ ...use, site: payer }] },
      ],
    },
    contracts: {
      entryOf: async () => ({ entry: 1 }),
      isOpen: async () => true,
      async standing(_: number, payer: string) {
        if (payer === failing) throw new Fault('chain/unreachable', 'no answer')
        const funds = { owed: 0n, available: 0n, balance: 0n, leaving: 0n, withdrawableAt: 0 }
        return { ...funds, paidUntil: 0, offers: [], acceptedFrom: new Map() }
      },
    },
  } as never)
  await assert.rejects(billing.checkCredit(60, 1n))
  failing = undefined
  assert.equal(await billing.checkCredit(60, 1n), true)
  assert.ok(billing.causeOfRefusal('ann', 'ann') && billing.causeOfRefusal('bob', 'bob'))
  assert.equal(await billing.checkCredit(60, 1n), false)
})
