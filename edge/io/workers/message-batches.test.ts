import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { fromBatches, inBatches } from './message-batches.ts'
import type { ToThread } from './messages.ts'

function messageOf(id: number): ToThread {
  if (id === 40) return { kind: 'bytes', id, bytes: Uint8Array.of(1) }
  const response = {
    status: 200,
    fields: [['X-Text', `"\\\xff\ud800 ${id}`]] as const,
    sizeBytes: 1,
    bytes: id % 3 === 0 ? undefined : Uint8Array.of(id),
    source: { from: 'origin' } as const,
    isStreamed: false,
    hasTunnel: false,
    version: 1,
  }
  return { kind: 'response', id, response }
}

test('the messages of a turn arrive together and in order, each response with its own body', async () => {
  const received: ToThread[] = []
  const kinds: string[] = []
  const receive = fromBatches<ToThread>(message => received.push(message))
  const post = inBatches<ToThread>(sent => {
    kinds.push(sent.kind)
    receive(structuredClone(sent))
  })
  const messages = Array.from({ length: 50 }, (_, id) => messageOf(id))
  for (const message of messages) post(message)
  await setImmediate()
  assert.deepEqual(received, messages)
  assert.deepEqual(kinds, ['batch', 'batch', 'bytes', 'batch'])
})
