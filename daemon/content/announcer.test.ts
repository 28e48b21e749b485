import assert from 'node:assert/strict'
import { test } from 'node:test'
import { peerIdOf } from '../../overlay/peer-id.ts'
import { createAnnouncer } from '../../services/content/find-providers.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { Network } from '../../services/live-network.ts'

test('an edge with 1,000 sites renews about 20 provider records a minute', async () => {
  await using stack = new AsyncDisposableStack()
  const lives: number[] = []
  const records = { publish: async (_key: string, _value: Uint8Array, lifeMs: number) => lives.push(lifeMs) }
  const overlay = { peer: peerIdOf(new Uint8Array(32)), coordinateOf: () => undefined, records }
  const context = { settings: { 'records.ttlMs': 600_000 }, stack } as EdgeContext
  const { announce } = createAnnouncer(context, { overlay } as unknown as Network)
  for (let i = 0; i < 1000; i++) announce(`root-${i}`, true)
  assert.equal(lives[0], 600_000)
  assert.equal(Math.round(lives.reduce((sum, lifeMs) => sum + 60_000 / (lifeMs / 2), 0)), 20)
})
