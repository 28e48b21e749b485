import assert from 'node:assert/strict'
import { test } from 'node:test'
import { realClock } from '../../../base/io/clock.ts'
import { RefusalNotices } from './refusal-notices.ts'

test('each unpaid site gets a whole notice, also a second time', t => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  let ends = 0
  const notices = new RefusalNotices(realClock, 40_000, () => ends++)
  const refusedAfter = (ms: number, ...unpaid: string[]): string[] => {
    notices.update(new Set(unpaid))
    t.mock.timers.tick(ms)
    return ['a', 'b'].filter(label => notices.hasEnded(label))
  }
  assert.deepEqual(refusedAfter(30_000, 'a'), [])
  assert.deepEqual(refusedAfter(10_000, 'a', 'b'), ['a'])
  assert.deepEqual(refusedAfter(0), [])
  assert.deepEqual(refusedAfter(39_000, 'a', 'b'), [])
  assert.deepEqual(refusedAfter(1000, 'a', 'b'), ['a', 'b'])
  assert.equal(ends, 3)
})
