import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { TestClock } from '../../../services/testing-clock.ts'
import { runSchedules } from './cron-schedule.ts'

const [minuteMs, stepMs] = [60_000, 5000]

test('one edge runs a schedule at its minutes, and another one takes over', async () => {
  const clock = new TestClock()
  const start = Date.UTC(2026, 0, 1) - clock.now()
  const claims = new Map<string, number>()
  const runs: string[] = []
  const failing = new Set<string>()
  const edge = (name: string, rank: number): (() => void) =>
    runSchedules({
      clock,
      date: () => start + clock.now(),
      sites: () => [{ label: 'mysite', rank }],
      async cronsOf() {
        if (failing.has(name)) throw new Fault('function/unavailable', 'no sandbox')
        return ['*/2 * * * *']
      },
      async claim(_, cron, at) {
        const isFirst = (claims.get(cron) ?? 0) < at
        if (isFirst) claims.set(cron, at)
        return isFirst
      },
      run: async (_, __, at) => void runs.push(`${name} ${new Date(at).toISOString().slice(11, 16)}`),
      onError: (_, error) => assert.match(`${error}`, /no sandbox/),
    })
  const stops = [edge('first', 0), edge('second', 1)]
  await clock.pass(3 * minuteMs, stepMs)
  failing.add('first')
  await clock.pass(2 * minuteMs, stepMs)
  assert.deepEqual(runs, ['first 00:02', 'second 00:04'])
  for (const stop of stops) stop()
  await clock.pass(5 * minuteMs, stepMs)
  assert.equal(runs.length, 2)
})

test('a schedule that is refused does not skip the others of its minute', async () => {
  const clock = new TestClock()
  const events: string[] = []
  runSchedules({
    clock,
    date: clock.now,
    sites: () => [{ label: 'mysite', rank: 0 }],
    cronsOf: async () => ['* * * * *', '*/1 * * * *'],
    claim: async () => true,
    async run(_, cron) {
      if (cron === '* * * * *') throw new Fault('function/limited', 'no memory')
      events.push('ran')
    },
    onError: () => void events.push('failed'),
  })
  await clock.pass(minuteMs, stepMs)
  assert.deepEqual(events, ['failed', 'ran'])
})
