import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { realClock } from '../../base/io/clock.ts'
import { Series } from './route-probes.ts'

/** `.` is answered after a round trip, `r` after a retransmission, and `x` never. */
async function qualityOf(
  t: TestContext,
  pattern: string,
  rttMs: number,
  cleanCount?: number,
  turnsMs: number[] = [],
) {
  const outcomes = pattern[Symbol.iterator]()
  const probe = () =>
    new Promise<void>(resolve => {
      const { value = '.' } = outcomes.next()
      if (value !== 'x') realClock.after(rttMs + (value === 'r' ? 1000 : 0), resolve)
    })
  const series = new Series(probe, { everyMs: 200, lateMs: 800 }, new AbortController().signal)
  const quality = series.quality(cleanCount)
  for (let ms = 0; ms < 8000; ms += 100) {
    await setImmediate()
    t.mock.timers.tick(turnsMs.shift() ?? 100)
  }
  return quality
}

for (const [pattern, expected, cleanCount] of [
  ['................', 'clean'],
  ['......rrrrrrrrrr', 'clean', 6],
  ['......r.........', 'fair'],
  ['r...x...r...r...', 'fair', 6],
  ['r.rx.r..r.x.rr..', 'lossy', 6],
  ['xxxxxxxxxx.xxxxx', 'lossy'],
  ['rrrrrrr.........', 'resumed', 6],
  ['xxxxxrrrrr......', 'resumed'],
  ['xxxxxxxxxxxxxxxx', 'silent'],
] as const)
  test(`the probes ${pattern} are ${expected} at any distance`, async t => {
    t.mock.timers.enable({ apis: ['setTimeout', 'Date'] })
    t.mock.method(realClock, 'now', () => Date.now())
    for (const rttMs of [1, 430, 1500]) assert.equal(await qualityOf(t, pattern, rttMs, cleanCount), expected)
  })

test('pauses of this thread are no loss, and hide none', async t => {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] })
  t.mock.method(realClock, 'now', () => Date.now())
  assert.equal(await qualityOf(t, '', 100, undefined, [100, 100, 1100, 900]), 'fair')
  assert.equal(await qualityOf(t, '.r'.repeat(8), 100, undefined, [100, 100, 450]), 'lossy')
})
