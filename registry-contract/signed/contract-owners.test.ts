// test/platforms/hardhat.check.ts has the same with a real Safe.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hashMessage, Interface } from 'ethers'
import { ContractOwners } from './contract-owners.ts'

const [safe, key] = [`0x${'5a'.repeat(20)}`, `0x${'11'.repeat(20)}`]
const valid = `0x${'ab'.repeat(130)}`
const erc1271 = new Interface(['function isValidSignature(bytes32, bytes) returns (bytes4)'])

function setUp() {
  const calls: string[] = []
  const owners = new ContractOwners(
    async ({ to, data }) => {
      calls.push(to)
      if (to === key) return '0x'
      const [hash, signature] = erc1271.decodeFunctionData('isValidSignature', data)
      const isValid = hash === hashMessage('a grant') && signature === valid
      return isValid ? erc1271.encodeFunctionResult('isValidSignature', ['0x1626ba7e']) : undefined
    },
    () => 0,
  )
  return { owners, calls }
}

test('a contract is asked once for a signature that it accepts, and an account without code only once', async () => {
  const { owners, calls } = setUp()
  for (let i = 0; i < 3; i++) {
    assert.equal(await owners.hasSigned(safe, 'a grant', valid, 'client'), true)
    assert.equal(await owners.hasSigned(key, `grant ${i}`, valid, 'client'), false)
  }
  assert.deepEqual(calls, [safe, key])
  assert.equal(await owners.hasSigned(safe, 'another grant', valid, 'client'), false)
})

test('wrong signatures of one client cause few requests, and do not lock out the owner', async () => {
  const { owners, calls } = setUp()
  const wrong = Array.from({ length: 100 }, (_, i) => owners.hasSigned(safe, `${i}`, '0x', 'stranger'))
  const outcomes = await Promise.allSettled(wrong)
  assert.deepEqual([calls.length, outcomes.filter(({ status }) => status === 'rejected').length], [20, 80])
  assert.equal(await owners.hasSigned(safe, 'a grant', valid, 'owner'), true)
})
