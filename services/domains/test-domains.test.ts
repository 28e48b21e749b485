import assert from 'node:assert/strict'
import { test } from 'node:test'
import { settingsFrom } from '../../config/merge-settings.ts'
import { isTestDomain, servesTestDomains } from './test-domains.ts'

test('only a devnet without root servers of its own acts as the parent of .test', () => {
  const serves = (chainId: number, changed: object = {}): boolean => {
    const settings = { ...settingsFrom([]), 'edge.address': '127.0.1.1', ...changed }
    return servesTestDomains({ settings, networkId: `${chainId}:0x01` })
  }
  assert.ok(serves(31_337))
  for (const chainId of [1, 11_155_111, 313_370]) assert.ok(!serves(chainId), `${chainId}`)
  assert.ok(!serves(31_337, { 'edge.address': '203.0.113.1' }))
  assert.ok(!serves(31_337, { 'domains.roots': '127.0.0.53' }))
  assert.deepEqual(['shop.test', 'test', 'contest', 'test.org'].filter(isTestDomain), ['shop.test'])
})
