import assert from 'node:assert/strict'
import { test } from 'node:test'
import { answerForVisitor, type EdgeView, farMs } from './observe.ts'

const addresses = ['127.0.1.1', '127.0.1.2', '127.0.1.3']
const far = addresses[2]

/** Returns the edges that four visits ask. Each edge names itself. */
function askedOf(answering: readonly string[]): unknown[] {
  const views = addresses.map(address => {
    const members = addresses
      .filter(host => host !== address)
      .map(host => ({ host, rttMs: { measured: [host, address].includes(far!) ? farMs : 1 } }))
    const status = { members } as unknown as EdgeView['status']
    return { address, status, named: answering.includes(address) ? [address] : undefined }
  })
  return [0, 1, 2, 3].map(turn => answerForVisitor(views, turn)?.[0])
}

test('the visitor asks a far name server only if no near one answers', () => {
  assert.deepEqual(new Set(askedOf(addresses)), new Set(addresses.slice(0, 2)))
  assert.deepEqual(new Set(askedOf([far!])), new Set([far]))
  assert.deepEqual(new Set(askedOf([])), new Set([undefined]))
})
