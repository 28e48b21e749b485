import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Network } from '../live-network.ts'
import type { Usage } from './api/usage.ts'
import { addStorage } from './storage-usage.ts'

test('counts the stored size of each site that has not expired', () => {
  const names = [
    { label: 'stored', expiresAt: Infinity, root: 'a' },
    { label: 'same', expiresAt: Infinity, root: 'a' },
    { label: 'elsewhere', expiresAt: Infinity, root: 'b' },
    { label: 'empty', expiresAt: Infinity, root: undefined },
    { label: 'expired', expiresAt: 1, root: 'a' },
  ]
  const network = {
    follower: { registry: { names: () => names } },
    rootOf: ({ root }: { root?: string }) => root,
  } as unknown as Network
  const added: Usage[] = []
  for (const _ of addStorage({ add: usage => void added.push(usage) }, network, new Map([['a', 1000]]), 0.5));
  const use = { service: 'storage', unit: 'byte-hours', amount: 500 }
  assert.deepEqual(
    added,
    ['stored', 'same'].map(site => ({ ...use, site })),
  )
})
