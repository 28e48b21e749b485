import assert from 'node:assert/strict'
import { test } from 'node:test'
import { halfSipHash } from './half-siphash.ts'

test('equals the first vectors of the reference implementation, HalfSipHash-2-4', () => {
  const expected = [0x5b9f35a9, 0xb85a4727, 0x03a662fa, 0x04e7fe8a, 0x89466e2a, 0x69b6fac5, 0x23fc6358]
  const octets = '\x00\x01\x02\x03\x04\x05'
  for (const [length, hash] of expected.entries())
    assert.equal(halfSipHash([0x03020100, 0x07060504], octets.slice(0, length), 2, 4), hash)
})
