import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TunnelConnections } from './tunnel-connections.ts'

function setUp() {
  const timers = new Set<() => void>()
  const destroyed: number[] = []
  const connections = new TunnelConnections<{ id: number; destroy(): void }>((_, action) => {
    timers.add(action)
    return () => timers.delete(action)
  })
  const connection = (id: number) => ({ id, destroy: () => void destroyed.push(id) })
  const pass = (): void => {
    for (const action of [...timers]) action()
  }
  return { connections, connection, destroyed, pass, timers }
}

test('requests take the newest connection, and wait for the next one if there is none', async () => {
  const { connections, connection, timers, pass } = setUp()
  for (const id of [1, 2]) connections.add('a', connection(id))
  const taken = async () => (await connections.take('a', 1000))?.id
  assert.deepEqual([await taken(), await taken(), connections.has('a')], [2, 1, false])
  const later = [taken(), taken()]
  connections.add('b', connection(3))
  connections.add('a', connection(4))
  assert.equal(await later[0], 4)
  pass()
  assert.equal(await later[1], undefined)
  assert.deepEqual([connections.size, timers.size], [0, 0])
})

test('a machine has a limited number of connections, and unused ones end', () => {
  const { connections, connection, destroyed, pass, timers } = setUp()
  const all = Array.from({ length: 18 }, (_, id) => connection(id))
  for (const one of all) connections.add('a', one)
  assert.deepEqual(destroyed.splice(0), [0, 1])
  connections.remove('a', all[5]!)
  connections.remove('a', all[5]!)
  pass()
  assert.equal(destroyed.length, 15)
  assert.deepEqual([connections.size, timers.size], [0, 0])
})
