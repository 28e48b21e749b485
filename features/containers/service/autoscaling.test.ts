import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Autoscaling, type AutoscalingView, autoscalingOrder } from './autoscaling.ts'

const view: AutoscalingView = {
  loads: [0.9],
  own: undefined,
  isPreceded: false,
  isFollowed: false,
  countMax: 3,
}

/** The seconds in which the answer changes. */
function changes(views: (second: number) => Partial<AutoscalingView>, seconds = 200): number[] {
  const growth = new Autoscaling({ growMs: 10_000, shrinkMs: 60_000 })
  let isRunning = views(0).own !== undefined
  const found: number[] = []
  for (let second = 0; second < seconds; second++) {
    const is = growth.isNeeded({ ...view, ...views(second) }, 1000 * second)
    if (is !== isRunning) found.push(second)
    isRunning = is
  }
  return found
}

test('the next machine starts when the others have been busy for ten seconds', () => {
  assert.equal(changes(() => ({}))[0], 10)
  assert.deepEqual(
    changes(second => ({ loads: [second % 8 === 0 ? 0.1 : 0.9] })),
    [],
    'short peaks',
  )
  assert.deepEqual(
    changes(() => ({ isPreceded: true })),
    [],
  )
  assert.deepEqual(
    changes(() => ({ loads: [1, 1, 1] })),
    [],
    'the owner allows three',
  )
  assert.deepEqual(
    changes(() => ({ loads: [] })),
    [],
  )
})

test('the last machine ends when the others could do the work for a minute', () => {
  assert.equal(changes(() => ({ loads: [0.2], own: 0.2 }))[0], 60)
  assert.deepEqual(
    changes(() => ({ loads: [0.3], own: 0.3 })),
    [],
  )
  assert.deepEqual(
    changes(() => ({ loads: [0.1], own: 0.1, isFollowed: true })),
    [],
  )
})

test('machines near the visitors help first', () => {
  const places: Readonly<Record<string, number>> = { a: 0, b: 100, c: 205, d: 200, e: 3 }
  const distance = (from: string, to: string): number | undefined =>
    from in places && to in places ? Math.abs(places[from]! - places[to]!) : undefined
  const order = (visitors: Readonly<Record<string, number>>): string =>
    autoscalingOrder({ machines: ['a', 'b', 'c', 'd', 'e'], count: 1 }, visitors, distance).join('')
  assert.equal(order({}), 'abcde', 'nobody asks, so the list counts')
  assert.equal(order({ d: 100, a: 5 }), 'adcbe')
  assert.equal(order({ a: 10 }), 'aebcd')
  assert.equal(order({ unknown: 10 }), 'abcde')
})
