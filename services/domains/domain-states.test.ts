import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Delegation } from '../../resolver/delegation/evaluate-claims.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { isOutdatedBy } from './domain-states.ts'

test('corrected glue outdates the state of a delegated domain', () => {
  const withGlue = (address: string): Delegation => {
    const hosts = [{ name: parseName('a.ns.cdn.example.com'), addresses: [address] }]
    return { kind: 'delegated', hosts, ttlS: 60, ds: [] }
  }
  assert.equal(isOutdatedBy(withGlue('192.0.2.1'), withGlue('192.0.2.1')), false)
  assert.equal(isOutdatedBy(withGlue('192.0.2.1'), withGlue('192.0.2.2')), true)
})
