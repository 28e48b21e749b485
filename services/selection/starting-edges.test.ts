import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import type { LiveEdge } from '../live-edges.ts'
import { StartingEdges } from './starting-edges.ts'

const edges = [{ peer: 'self' }, { peer: 'other' }] as LiveEdge[]

function setUp() {
  const world = { second: 1000, isOpen: false, requests: 0, changes: 0 }
  const timers: (() => void)[] = []
  const starting = new StartingEdges({
    clock: {
      now: () => 1000 * world.second,
      after(_, action) {
        timers.push(action)
        return () => {}
      },
    },
    async isListening() {
      world.requests++
      return world.isOpen
    },
    onReady: () => world.changes++,
  })
  const pass = async (seconds: number): Promise<void> => {
    await setImmediate()
    world.second += seconds
    for (const action of timers.splice(0)) action()
    await setImmediate()
  }
  const isNamed = (incarnation: number, among = edges): boolean =>
    starting.readyAmong(among, [{ id: 'other', incarnation }]) === among
  return { world, pass, isNamed }
}

test('a restarted edge is named only when its port answers, also if gossip never missed it', async () => {
  const { world, pass, isNamed } = setUp()
  assert.deepEqual([isNamed(100), world.requests], [true, 0])
  assert.ok(!isNamed(1000))
  await pass(5)
  assert.ok(!isNamed(1001))
  world.isOpen = true
  await pass(1)
  assert.deepEqual([isNamed(1002), world.changes], [true, 1])
})

test('a starting edge is named if it is the last one, and after a minute', async () => {
  const { pass, isNamed } = setUp()
  assert.ok(isNamed(1000, edges.slice(1)))
  await pass(59)
  assert.ok(!isNamed(1000))
  await pass(1)
  assert.ok(isNamed(1000))
})

test('an edge that returns in gossip without a restart is named only when its port answers', async () => {
  const { world, pass, isNamed } = setUp()
  assert.ok(isNamed(100))
  await pass(100)
  isNamed(100, edges.slice(0, 1))
  assert.ok(!isNamed(101))
  await pass(10)
  assert.ok(!isNamed(101))
  world.isOpen = true
  await pass(1)
  assert.ok(isNamed(101))
})
