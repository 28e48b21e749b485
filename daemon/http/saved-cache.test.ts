import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cacheable, createTestCache } from '../../edge/cache/testing-cache.ts'
import type { Sites } from '../../edge/dependencies.ts'
import { Tenures } from '../../services/tenures.ts'
import { ann, bob } from '../../services/testing-host.ts'
import { purgeUnservedSites } from './saved-cache.ts'

test('the responses of sold, unpublished, released and denied sites are purged, and no others', async () => {
  const labels = ['live', 'unpaid', 'sold', 'unpublished', 'released', 'denied']
  const owners = new Map(labels.map(label => [label, ann]))
  const tenures = new Tenures({
    lastOwnerOf: label => owners.get(label),
    date: () => 0,
    restored: [],
    save: async () => {},
  })
  const { state, addThread } = createTestCache(() => cacheable('page'))
  for (const label of labels) await addThread(tenures.keyOf(label)).get('/')
  assert.equal(state.sites().length, labels.length)
  owners.set('sold', bob)
  const found: Record<string, ReturnType<Sites['find']>> = {
    unpaid: 'unpaid',
    unpublished: 'empty',
    released: 'unknown',
    denied: 'denied',
  }
  purgeUnservedSites(state, tenures, {
    find: label => found[label] ?? { root: 'root', sequence: 1 },
  })
  const kept = ['live', 'unpaid'].map(label => tenures.keyOf(label))
  assert.deepEqual(state.sites().sort(), kept)
})
