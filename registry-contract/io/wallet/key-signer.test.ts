import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import * as fc from 'fast-check'
import { toHex } from '../../../base/bytes.ts'
import { privateKeySigner } from './key-signer.ts'

const hex = (length: { minLength?: number; maxLength: number }) =>
  fc.uint8Array(length).map(bytes => `0x${toHex(bytes)}`)
const keys = fc.bigInt({ min: 1n, max: 2n ** 255n }).map(key => `0x${key.toString(16).padStart(64, '0')}`)
const transactions = fc.record(
  {
    type: fc.constant(2 as const),
    chainId: fc.integer({ min: 1, max: 2 ** 48 }),
    nonce: fc.nat(),
    gasLimit: fc.nat(),
    maxPriorityFeePerGas: fc.nat(1000),
    maxFeePerGas: fc.bigInt({ min: 1000n, max: 2n ** 64n }),
    data: hex({ maxLength: 300 }),
    to: hex({ minLength: 20, maxLength: 20 }),
    value: fc.bigInt({ min: 0n, max: 2n ** 96n }).map(wei => `0x${wei.toString(16)}`),
  },
  { requiredKeys: ['type', 'chainId', 'nonce', 'gasLimit', 'maxPriorityFeePerGas', 'maxFeePerGas', 'data'] },
)

test('addresses and signatures are those of ethers', async () => {
  const typed = { Note: [{ name: 'text', type: 'string' }] }
  const property = fc.property(
    keys,
    transactions,
    fc.string({ unit: 'grapheme' }),
    async (key, fields, text) => {
      const ours = privateKeySigner(key)
      const oracle = new Wallet(key)
      assert.equal(ours.address, oracle.address)
      assert.equal(await ours.signTransaction(fields), await oracle.signTransaction(fields))
      assert.equal(await ours.signMessage(text), await oracle.signMessage(text))
      const domain = { chainId: fields.chainId }
      assert.equal(
        await ours.signTypedData(domain, typed, { text }),
        await oracle.signTypedData(domain, typed, { text }),
      )
    },
  )
  await fc.assert(property, { seed: 7, numRuns: 25 })
})

test('a transaction to a mistyped address is not signed', async () => {
  const [fields] = await fc.sample(transactions, { seed: 1, numRuns: 1 })
  const signer = privateKeySigner(`0x${'11'.repeat(32)}`)
  for (const to of ['', '0x1234', '0x5FbDB2315678afecb367f032d93F642f64180aA3'])
    await assert.rejects(signer.signTransaction({ ...fields!, to }), /address/)
})
