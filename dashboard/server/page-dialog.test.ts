import assert from 'node:assert/strict'
import { test } from 'node:test'
import { confirmShownCost } from './page-dialog.ts'

/** Returns the number of questions. The plan has shown a rent of 50 and 1000 wei for gas. */
async function publishAt(rent: bigint, price: bigint, answer: boolean): Promise<number> {
  let questions = 0
  const page = { emit() {}, askWallet: async () => ++questions > 0 && answer }
  const confirm = confirmShownCost(page, { rentWei: '50', gasWei: '1000' })
  const expenses = [{ what: 'register shop', gas: 10, inxt: rent }]
  await confirm({ expenses, gasPrice: { now: price, max: price }, eth: 10n ** 18n, payer: '0xada' })
  return questions
}

test('a publication at the shown cost needs no further consent', async () => {
  assert.equal(await publishAt(50n, 125n, false), 0)
  assert.equal(await publishAt(0n, 1n, false), 0)
})

test('a higher rent or fee is paid only after a new question', async () => {
  await assert.rejects(publishAt(51n, 100n, false), { code: 'wallet/refused' })
  await assert.rejects(publishAt(50n, 126n, false), { code: 'wallet/refused' })
  assert.equal(await publishAt(51n, 126n, true), 1)
})

test('a malformed cost is refused', () => {
  const page = { emit() {}, askWallet: async () => true }
  assert.throws(() => confirmShownCost(page, { rentWei: '1e9', gasWei: '0' }), { code: 'input/invalid' })
})
