import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFault } from '../fault.ts'
import { createClientLimits } from './client-limits.ts'

const isLimited = (error: unknown): boolean => isFault(error, 'net/limited')

test('one client cannot use up the look-ups of others', async () => {
  let now = 0
  const limits = createClientLimits(() => now)
  const never = (): Promise<never> => new Promise(() => {})
  let accepted = 0
  let refused = 0
  for (let i = 0; i < 5000; i++) {
    now += 10
    const outcome = limits.lookUp('192.0.2.1', `slow ${i}`, never)
    outcome.catch(error => {
      assert.ok(isLimited(error))
      refused++
    })
    accepted++
  }
  await new Promise(setImmediate)
  assert.ok(accepted - refused < 100, `${accepted - refused} open look-ups`)
  assert.equal(await limits.lookUp('192.0.2.2', 'quick', async () => 'found'), 'found')
})

test('the rate of look-ups is limited, and repeated ones are shared', async () => {
  let now = 0
  const limits = createClientLimits(() => now)
  let count = 0
  const work = async (): Promise<number> => ++count
  for (let i = 0; i < 1000; i++) assert.equal(await limits.lookUp('192.0.2.1', 'same', work), 1)
  now = 100
  assert.equal(await limits.lookUp('192.0.2.1', 'same', work), 2)
  const outcomes = await Promise.allSettled(
    Array.from({ length: 1000 }, (_, i) => limits.lookUp('2001:db8::1', `key ${i}`, work)),
  )
  assert.ok(outcomes.filter(({ status }) => status === 'fulfilled').length <= 250)
  await assert.rejects(limits.lookUp('2001:db8:0:12::1', 'other', work), isLimited, 'the same /56')
})

test('an error reaches those that wait for it, and the next request tries again', async () => {
  const limits = createClientLimits(() => 0)
  const failing = async (): Promise<never> => {
    throw new Error('no answer')
  }
  await assert.rejects(limits.lookUp('192.0.2.1', 'key', failing), /no answer/)
  assert.equal(await limits.lookUp('192.0.2.2', 'key', async () => 'found'), 'found')
})
