import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { TypedDataEncoder } from 'ethers/hash'
import { Wallet } from 'ethers/wallet'
import { fromHex, toHex } from '../../base/bytes.ts'
import {
  addressOfKey,
  approversId,
  signDigest,
  signerOf,
  voucherTypes as types,
  voucherDigest,
} from './voucher.ts'

const contract = `0x${'c0'.repeat(20)}`
const at = { chainId: 31_337, contract }
const domain = { name: 'INXT EdgePayments', version: '1', chainId: at.chainId, verifyingContract: contract }
const voucher = {
  entry: 7,
  payee: `0x${'0a'.repeat(20)}`,
  start: 1_800_000_000,
  end: 1_800_003_600,
  bills: [
    { payer: `0x${'0b'.repeat(20)}`, amount: 12_345_678_901_234_567_890n },
    { payer: `0x${'a1'.repeat(20)}`, amount: 0n },
  ],
}
const key = `0x${'07'.repeat(32)}`

describe('a voucher', () => {
  test('has the same digest and signature as with ethers', async () => {
    for (const one of [voucher, { ...voucher, bills: [] }]) {
      const digest = voucherDigest(at, one)
      assert.equal(`0x${toHex(digest)}`, TypedDataEncoder.hash(domain, types, one))
      const signature = signDigest(digest, fromHex(key)!)
      const wallet = new Wallet(key)
      assert.equal(signature, await wallet.signTypedData(domain, types, one))
      assert.equal(signerOf(digest, signature), wallet.address.toLowerCase())
      assert.equal(addressOfKey(fromHex(key)!), wallet.address.toLowerCase())
    }
  })

  test('that was changed has another signer', () => {
    const signature = signDigest(voucherDigest(at, voucher), fromHex(key)!)
    for (const changed of [
      { ...voucher, entry: 8 },
      { ...voucher, end: voucher.end + 1 },
      { ...voucher, bills: voucher.bills.slice(1) },
    ])
      assert.notEqual(signerOf(voucherDigest(at, changed), signature), addressOfKey(fromHex(key)!))
    assert.notEqual(
      signerOf(voucherDigest({ ...at, chainId: 1 }, voucher), signature),
      addressOfKey(fromHex(key)!),
    )
  })

  test('with anything but a signature has no signer', () => {
    const digest = voucherDigest(at, voucher)
    for (const text of ['', '0x', `0x${'00'.repeat(65)}`, `0x${'ff'.repeat(64)}1b`, `0x${'11'.repeat(64)}05`])
      assert.equal(signerOf(digest, text), undefined, text)
  })

  test('names its approvers by an id that depends on all of them', () => {
    const keys = [`0x${'01'.repeat(20)}`, `0x${'02'.repeat(20)}`]
    assert.match(approversId(1, keys), /^0x[0-9a-f]{48}$/)
    assert.notEqual(approversId(1, keys), approversId(2, keys))
    assert.notEqual(approversId(1, keys), approversId(1, keys.slice(1)))
  })
})
