import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { rendezvous } from '../../base/rendezvous-hash.ts'
import type { LiveEdge } from '../live-edges.ts'
import { hasEnoughOtherCopies } from './other-copies.ts'

const edges = rendezvous('root', ['a', 'b', 'c', 'd'], 4).map(peer => ({ peer }) as LiveEdge)
const mayRelease = (self: LiveEdge | undefined, holders: readonly LiveEdge[]): Promise<boolean> =>
  hasEnoughOtherCopies({ self: () => self, providers: async () => holders }, 'root', 2)

test('edges that all decide at once leave enough copies', async () => {
  const decisions = await Promise.all(edges.map(self => mayRelease(self, edges)))
  assert.deepEqual(decisions, [false, false, true, true])
})

test('a copy stays while the responsible edges lack theirs, or nothing is known', async () => {
  assert.equal(await mayRelease(edges[3], edges.slice(2)), false)
  assert.equal(await mayRelease(undefined, edges), false)
  const providers = () => Promise.reject(new Fault('net/unreachable', 'no edge answers'))
  assert.equal(await hasEnoughOtherCopies({ self: () => edges[3], providers }, 'root', 2), false)
})
