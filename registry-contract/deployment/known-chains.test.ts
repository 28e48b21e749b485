import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isPrivateNetwork, privateChainIds, undoBlocksOn } from './known-chains.ts'

test('an edge can undo the same time on Ethereum, Base and Arbitrum, and as set on another chain', () => {
  assert.deepEqual(
    [1, 8453, 42_161].map(chainId => undoBlocksOn(chainId, 96)),
    [96, 576, 4608],
  )
  assert.deepEqual([undoBlocksOn(31_337, 4), undoBlocksOn(8453, 1000)], [4, 1000])
})

test('only the ids of built-in chains are private', () => {
  const { first, count } = privateChainIds
  const ids = [1, 31_337, first - 1, first, first + count - 1, first + count]
  assert.deepEqual(
    ids.filter(chainId => isPrivateNetwork({ chainId })),
    [first, first + count - 1],
  )
})
