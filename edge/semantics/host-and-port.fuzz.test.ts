import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { isFault } from '../../base/fault.ts'
import { type Authority, formatAuthority, parseAuthority } from './host-and-port.ts'

const hostile = fc.oneof(
  fc.string(),
  fc.string({ unit: fc.constantFrom(...'aA-_.:[]%@/\\019'), maxLength: 300 }),
  fc.webAuthority({ withPort: true }),
)

test('only Faults are thrown, and parsing is idempotent', async () => {
  const read = (text: string): Authority | undefined => {
    try {
      return parseAuthority(text)
    } catch (error) {
      assert.ok(isFault(error, 'bytes/malformed'))
      return undefined
    }
  }
  await fc.assert(
    fc.property(hostile, text => {
      const authority = read(text)
      if (authority === undefined) return
      assert.match(authority.host, /^[a-z0-9_.:[\]-]+$/)
      assert.deepEqual(parseAuthority(formatAuthority(authority)), authority)
    }),
    { numRuns: 1500, seed: 1 },
  )
})
