import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchKeyHolders } from './key-holders.ts'

/** One letter per edge. This edge is `a`. */
function open(isPrivate: boolean, start: { live: string }) {
  const world = { ...start, members: 'abc', registered: 'abc', departed: '', lacksZones: '', now: 0 }
  const edges = (key: 'live' | 'members' | 'registered') => () => [...world[key]].map(peer => ({ peer }))
  let onChange = (): void => {}
  const network = {
    overlay: {
      peer: 'a',
      self: () => ({ status: world.departed.includes('a') ? 'left' : 'alive' }),
      departed: () => [...world.departed.replace('a', '')],
    },
    withdrawals: { of: (peer: string) => ({ lacksZones: world.lacksZones.includes(peer) }) },
    liveEdges: edges('live'),
    members: edges('members'),
    registered: edges('registered'),
    onChange: (action: () => void) => void (onChange = action),
  }
  const holderOf = watchKeyHolders(network as never, isPrivate, () => world.now)
  return (change: Partial<typeof world>): string => {
    Object.assign(world, change)
    onChange()
    return [...'abc'].filter(holderOf).join('')
  }
}

test('a stopping edge gets keys for ten minutes, unless it is removed or was excluded', () => {
  const after = open(false, { live: 'abc' })
  assert.equal(after({ live: 'c', members: 'c', departed: 'ab' }), 'abc')
  assert.equal(after({ registered: 'ac' }), 'ac')
  assert.equal(after({ now: 600_000 }), 'c')
  assert.equal(open(false, { live: 'ac' })({ members: 'ac', departed: 'b' }), 'ac')
  assert.equal(open(false, { live: 'abc' })({ live: 'ac', members: 'ac' }), 'ac')
})

test('an edge that is fetching its zones gets keys only in a private network', () => {
  assert.equal(open(true, { live: 'a' })({ lacksZones: 'b' }), 'ab')
  assert.equal(open(false, { live: 'a' })({ lacksZones: 'b' }), 'a')
})
