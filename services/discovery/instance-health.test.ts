import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withoutFailing } from './instance-health.ts'
import { testInstance } from './testing-instance.ts'

/** Names of the instances that remain, given the number of observers for which each fails. */
function remaining(failures: Readonly<Record<string, number>>, observers = 3, isOneName = true): string[] {
  const instances = Object.keys(failures).map(id =>
    testInstance({ id, key: id, name: isOneName ? 'demo' : id }),
  )
  const kept = withoutFailing(
    instances,
    ({ id }) => failures[id]!,
    () => observers,
  )
  return kept.map(({ id }) => id)
}

test('one observer takes an instance out while another one is healthy', () => {
  assert.deepEqual(remaining({ one: 1, two: 0 }), ['two'])
  assert.deepEqual(remaining({ one: 1, two: 0 }, 3, false), ['one', 'two'], 'other names are other services')
})

test('the last healthy instance stays until two observers agree', () => {
  assert.deepEqual(remaining({ one: 1 }), ['one'])
  assert.deepEqual(remaining({ one: 2 }), [])
  assert.deepEqual(remaining({ one: 1, two: 3 }), ['one'])
  assert.deepEqual(remaining({ one: 1 }, 1), [], 'in a network with one edge, that edge decides')
})
