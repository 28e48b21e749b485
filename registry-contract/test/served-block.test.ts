// Statements that edges sign, and the evidence in them, against the contract on a local chain.

import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { secp256k1 } from '@noble/curves/secp256k1.js'
import { SigningKey, sha256 } from 'ethers/crypto'
import { fromHex } from '../../base/bytes.ts'
import { deploymentPresets } from '../deployment/parameters.ts'
import type { Devchain } from '../io/deployment/testing-chain.ts'
import { evidencePart, servedRoot, signStatement, statementSigner } from '../proofs/served-block-statement.ts'
import type { Contract, ModelChain } from './model-chain.ts'
import { openEdgeContracts } from './testing-edge-contracts.ts'

const { stakeMin } = deploymentPresets.devnet.edges
const key = `0x${'e1'.repeat(32)}`
const operator = new SigningKey(`0x${'05'.repeat(32)}`)
const endpoint = ['0x7f000101', `0x${'00'.repeat(16)}`, 53, 80, 0, 4001]

let chain: Devchain
let model: ModelChain
let edges: Contract
let policy: Contract
let owner: string

before(async () => {
  const contracts = await openEdgeContracts(1)
  ;({ chain, model, edges, policy } = contracts)
  owner = contracts.people[0]!
})
after(() => chain.stop())

/** Returns the other valid signature of the same key and hash, which the contract rejects (EIP-2). */
function secondForm(signature: string): string {
  const s = secp256k1.Point.Fn.ORDER - BigInt(`0x${signature.slice(66, 130)}`)
  return signature.slice(0, 66) + s.toString(16).padStart(64, '0') + (signature.endsWith('1b') ? '1c' : '1b')
}

test('an edge loses its stake for a signed statement about wrong bytes, and for no true one', async () => {
  const { computeAddress } = await import('ethers/transaction')
  const address = computeAddress(operator.publicKey).toLowerCase()
  const register = [key, address, owner, endpoint, stakeMin, [0, '0x']]
  assert.ok(await model.send(owner, edges, 'register', register))
  const [{ entry }] = await model.read(edges, 'edge', key, owner)
  const domain = { chainId: chain.addresses.chainId, policy: policy.address }
  for (const length of [0, 1, 1023, 1024, 1025, 3000, 5 * 1024, 262_144]) {
    const block = Uint8Array.from({ length }, (_, i) => (i * 7 + (i >> 8)) & 255)
    const served = length === 0 ? Uint8Array.of(1) : block.with(length - 1, block[length - 1]! ^ 1)
    for (const bytes of [block, served]) {
      const { root, digest: actual } = servedRoot(bytes)
      assert.equal(actual, sha256(bytes))
      const statement = {
        peerKey: key,
        entry: Number(entry),
        digest: sha256(block),
        length: bytes.length,
        root,
        servedAt: model.now(),
      }
      const signature = signStatement(statement, domain, fromHex(operator.privateKey)!)
      assert.equal(statementSigner(statement, domain, signature), address)
      assert.notEqual(statementSigner({ ...statement, length: 7 }, domain, signature), address)
      assert.equal(statementSigner(statement, domain, secondForm(signature)), undefined)
      const words = [Object.values(statement), owner, signature, evidencePart(bytes)]
      const isLie = bytes !== block
      assert.equal(await model.send(owner, policy, 'report', words), isLie, `${length} bytes, ${isLie}`)
      if (isLie) assert.equal((await model.read(edges, 'edge', key, owner))[0].stake, 0n)
    }
    await model.restore()
    assert.ok(await model.send(owner, edges, 'register', register))
  }
})
