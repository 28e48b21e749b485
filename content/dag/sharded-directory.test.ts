import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { toHex, utf8 } from '../../base/bytes.ts'
import { buildTrie, isTrie, slotBits, slotLabel } from './sharded-directory.ts'

test('the bit field of occupied slots omits leading zero bytes', () => {
  const rows: [slots: number[], hex: string][] = [
    [[0], '01'],
    [[7], '80'],
    [[8], '0100'],
    [[0, 1, 15], '8003'],
    [[255], `80${'00'.repeat(31)}`],
  ]
  for (const [slots, hex] of rows) assert.equal(toHex(slotBits(slots)), hex)
  assert.equal(slotLabel(10), '0A')
})

test('a trie contains every entry once, whatever the order of insertion', async () => {
  const names = (trie: ReturnType<typeof buildTrie<{ name: string }>>): string[] =>
    [...trie.slots]
      .sort(([a], [b]) => a - b)
      .flatMap(([, there]) => (isTrie(there) ? names(there) : [there.name]))
  await fc.assert(
    fc.property(fc.uniqueArray(fc.string(), { maxLength: 200 }), all => {
      const there = names(buildTrie(all.map(name => ({ name }))))
      const reverse = names(buildTrie(all.toReversed().map(name => ({ name }))))
      assert.deepEqual(there, reverse)
      assert.deepEqual(there.toSorted(), all.toSorted())
      assert.equal(utf8(there.join('')).length, utf8(all.join('')).length)
    }),
    { seed: 1, numRuns: 100 },
  )
})
