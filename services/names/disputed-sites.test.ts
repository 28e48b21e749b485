import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NameEntry } from '../../registry-contract/names/name-entry.ts'
import { withDisputed } from './disputed-sites.ts'

const labels = (prefix: string, count: number) => Array.from({ length: count }, (_, i) => `${prefix}${i}`)
const registryOf = (count: number) => ({
  nameCount: () => count,
  withoutProof: (label: string) => (label.startsWith('site') ? ({ label } as NameEntry) : undefined),
})

test('a peer that disputes every site takes a quarter of them, and at most sixteen', () => {
  for (const [count, taken] of [
    [1, 1],
    [8, 2],
    [1000, 16],
  ] as const)
    assert.equal(withDisputed([], labels('site', count), registryOf(count)).length, taken)
})

test('later claims displace no site, and new names have a limit of their own', () => {
  const sites = withDisputed(['site7'], ['site7', 'site3', 'site4', ...labels('new', 1000)], registryOf(8))
  assert.deepEqual(sites, ['site7', 'site3', ...labels('new', 256)])
})
