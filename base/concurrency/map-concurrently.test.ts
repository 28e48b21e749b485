import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { mapConcurrently } from './map-concurrently.ts'

/** Maps the letters a to d, two at a time. The test ends each action. */
function mapLetters() {
  const started = new Map<string, PromiseWithResolvers<string>>()
  const results = mapConcurrently(new Set('abcd'), 2, letter => {
    const action = Promise.withResolvers<string>()
    started.set(letter, action)
    return action.promise
  })
  const finish = async (letter: string): Promise<void> => {
    started.get(letter)!.resolve(letter.toUpperCase())
    await setImmediate()
  }
  return { started, results, finish }
}

test('an item starts when a slot is free, and results keep the order of the items', async () => {
  const { started, results, finish } = mapLetters()
  await setImmediate()
  assert.deepEqual([...started.keys()], ['a', 'b'])
  await finish('b')
  assert.deepEqual([...started.keys()], ['a', 'b', 'c'])
  for (const letter of 'cda') await finish(letter)
  assert.deepEqual(await results, ['A', 'B', 'C', 'D'])
})

test('the first error rejects at once, and no further item starts', async () => {
  const { started, results, finish } = mapLetters()
  await setImmediate()
  const error = new Error('a failed')
  started.get('a')!.reject(error)
  await assert.rejects(results, error)
  assert.deepEqual([...started.keys()], ['a', 'b'])
  await finish('b')
  assert.deepEqual([...started.keys()], ['a', 'b'])
})

test('no items give no results', async () => {
  assert.deepEqual(await mapConcurrently([], 2, async () => assert.fail()), [])
})
