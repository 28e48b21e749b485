import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { watchUnreachedStores } from './unreached-stores.ts'

test('an edge leaves a site only while it hears most replicas and cannot connect to them', async () => {
  let startRound = (): void => {}
  let onPause = (): void => {}
  const after = (_: number, action: () => void) => {
    startRound = action
    onPause()
    return () => {}
  }
  // One letter per edge. This edge is `a`.
  const world = { heard: 'bcd', blocked: '' }
  const overlay = {
    routable: () => [...world.heard].map(id => ({ id, status: 'alive' })),
    channel: {
      async verify(peer: string) {
        if (world.blocked.includes(peer)) throw new Fault('net/unreachable', 'no answer')
      },
    },
  }
  await using stack = new AsyncDisposableStack()
  const stores = Object.entries({ shop: 'abc', wiki: 'acd', own: 'a' })
  const labels = watchUnreachedStores(
    { log: { error: assert.fail }, stack } as never,
    overlay as never,
    () => stores.map(([label, members]) => ({ label, members: [...members] })),
    { after },
  )
  for (const [blocked, expected] of [
    ['', []],
    ['b', []],
    ['bcd', ['shop', 'wiki']],
    ['bc', ['shop']],
  ] as const) {
    world.blocked = blocked
    await new Promise<void>(resolve => {
      onPause = resolve
      startRound()
    })
    assert.deepEqual(labels(), expected, blocked)
  }
  world.heard = ''
  assert.deepEqual(labels(), [], 'the last survivor keeps its sites')
})
