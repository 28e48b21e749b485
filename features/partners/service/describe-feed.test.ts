import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeFeed } from './describe-feed.ts'
import type { ZoneDelivery } from './link.ts'

function copyAfter(delivery: Partial<ZoneDelivery>) {
  const name = 'example.org'
  const feed = {
    owned: { id: '1', name: 'example.net' },
    links: [{ holdings: { zones: [{ name }] }, deliveries: new Map([[name, delivery]]) }],
    plan: () => ({ zones: [{ name, own: {} }], sites: [], wildcards: [], warnings: [] }),
    sent: { newer: () => new Map() },
    zones: { digestOf: () => 'new' },
  }
  const { state, reason } = describeFeed(feed as never, 0, true).copies[0]!
  return [state, reason]
}

test('a zone is refused only if the partner has answered', () => {
  assert.deepEqual(copyAfter({ failure: 'timed out', isUnanswered: true }), ['behind', 'timed out'])
  assert.deepEqual(copyAfter({ failure: 'no room', isUnanswered: false }), ['refused', 'no room'])
})
