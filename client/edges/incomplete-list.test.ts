import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EdgeStatus } from '../../base/api/edge.ts'
import { isGone, mayServe } from './incomplete-list.ts'

const silent = '192.0.2.99'

/** Each view has the standing of the silent edge in another edge's gossip, and `named` if that edge has it in DNS. */
const isGoneFor = (...views: string[]): boolean =>
  isGone(
    silent,
    views.map((view, i) => {
      const [standing, named] = view.split(' ')
      const members = standing === 'unknown' ? [] : [{ host: silent, standing }]
      return { address: `192.0.2.${i}`, serving: named ? [silent] : [], members } as unknown as EdgeStatus
    }),
  )

test('an edge counts while it is in DNS, or has just failed', () => {
  for (const view of ['alive named', 'suspect named', 'suspect', 'dead', 'left'])
    assert.equal(isGoneFor(view, view, 'unknown'), false, view)
  assert.equal(isGoneFor(), false)
})

test('an edge is gone if gossip has forgotten it, or if it lives and gets no visitors', () => {
  for (const view of ['unknown', 'alive'])
    for (const liar of ['dead', 'alive named'])
      assert.equal(isGoneFor(view, view, liar), true, `${view}, ${liar}`)
})

test('a missing edge counts for a site unless a signed list leaves it out', () => {
  const registered = [{ addresses: [silent], peerKey: '0x01' }]
  assert.equal(mayServe(silent, { keys: ['0x02'], at: 1 }, registered), false)
  assert.equal(mayServe(silent, { keys: ['0x02', '0x01'], at: 1 }, registered), true)
  assert.equal(mayServe(silent, { keys: ['0x02'], at: undefined }, registered), true)
  assert.equal(mayServe(silent, undefined, registered), true)
  assert.equal(mayServe(silent, { keys: ['0x02'], at: 1 }, []), true)
})
