import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createRegistry } from './registry.ts'
import { blockHash, contracts } from './testing-events.ts'

test('the checkpoint of an edge that can undo more blocks than the reader is accepted', () => {
  const [edge, reader] = [createRegistry({ ...contracts, depthMax: 576 }), createRegistry(contracts)]
  for (let number = 1; number <= 600; number++)
    edge.apply({ number, hash: blockHash(number, 0), parentHash: blockHash(number - 1, 0), logs: [] })
  reader.restore(Buffer.concat([...edge.checkpoint()]), { isForeign: true })
  assert.deepEqual(reader.head(), edge.head())
})
