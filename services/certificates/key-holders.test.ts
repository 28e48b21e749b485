import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchKeyHolders } from './key-holders.ts'

/** One letter per edge. */
function open(isPrivate: boolean, start: { live: string }) {
  const world = { ...start, registered: 'abc', excluded: '', moved: '', now: 0 }
  const edges = (key: 'live' | 'registered') => () =>
    [...world[key]].map(peer => ({ peer, address: world.moved.includes(peer) ? 'new' : 'old' }))
  let onChange = (): void => {}
  const network = {
    liveEdges: edges('live'),
    registered: edges('registered'),
    onChange: (action: () => void) => void (onChange = action),
  }
  const isExcluded = (peer: string): boolean => world.excluded.includes(peer)
  const holderOf = watchKeyHolders(network as never, { isPrivate, isExcluded, now: () => world.now })
  return (change: Partial<typeof world>): string => {
    Object.assign(world, change)
    onChange()
    return [...'abc'].filter(holderOf).join('')
  }
}

test('an edge that has left DNS gets keys for ten minutes, unless it is removed or excluded', () => {
  const after = open(false, { live: 'abc' })
  assert.equal(after({ live: 'c' }), 'abc')
  assert.equal(after({ registered: 'ac' }), 'ac')
  assert.equal(after({ now: 600_000 }), 'c')
  assert.equal(open(false, { live: 'abc' })({ live: 'ac', excluded: 'b' }), 'ac')
})

test('an edge that registers another address gets no keys for it', () => {
  assert.equal(open(false, { live: 'abc' })({ live: 'ac', moved: 'b' }), 'ac')
})

test('an edge that DNS has not named yet gets keys only in a private network', () => {
  assert.equal(open(true, { live: 'a' })({ registered: 'ab' }), 'ab')
  assert.equal(open(false, { live: 'a' })({ registered: 'ab' }), 'a')
})
