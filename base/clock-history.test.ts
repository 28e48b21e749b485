// Ages, log retention and the dates of signatures, on a machine whose clock jumps, sleeps and restarts.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ClockHistory } from './clock-history.ts'

const hourMs = 3_600_000
const dayMs = 24 * hourMs
const weekMs = 7 * dayMs

class Machine {
  steady = 0
  date = Date.UTC(2027, 0, 1)
  history = this.#start()

  #start(): ClockHistory {
    return new ClockHistory(
      () => this.steady,
      () => this.date,
    )
  }

  run(ms: number): void {
    this.history.jumpCount()
    this.steady += ms
    this.date += ms
  }

  jump(ms: number): void {
    this.date += ms
  }

  /** Takes five minutes, in which the date also moves by `ms`. */
  restart(ms: number): void {
    const saved = this.history.saved()
    this.date += ms + 300_000
    this.steady = 0
    this.history = this.#start()
    this.history.restore(saved)
  }
}

const ways = ['jump', 'restart'] as const

for (const days of [1, -1, 365, -365])
  for (const [begin, end] of ways.flatMap(one => ways.map(other => [one, other] as const)))
    test(`an error of ${days} days that begins with a ${begin} and ends with a ${end}`, () => {
      const machine = new Machine()
      const before = machine.date
      machine.run(weekMs - 2 * hourMs)
      const rightDate = machine.date
      machine[begin](days * dayMs)
      const during = machine.date
      const { earliest, latest } = machine.history.signingDates()
      assert.deepEqual([earliest, latest], [Math.min(rightDate, during), Math.max(rightDate, during)])
      assert.equal(machine.history.recentJumpMs() === 0, begin === 'restart' && days > 0)
      machine.run(hourMs / 2)
      machine.restart(0)
      assert.ok(!machine.history.hasAge(before, weekMs))
      const kept = machine.history.keptInLog(weekMs)
      assert.ok(kept.earliest < before && rightDate < kept.latest)

      machine[end](-days * dayMs)
      assert.equal(machine.history.recentJumpMs(), 0)
      const signed = machine.history.signingDates()
      assert.ok(signed.latest === machine.date && signed.earliest > machine.date - hourMs)
      machine.run(weekMs - hourMs)
      assert.ok(!machine.history.hasAge(during, weekMs))
      machine.run(hourMs)
      assert.ok(machine.history.hasAge(before, weekMs))
      assert.equal(machine.history.hasAge(during, weekMs), days < 0)
    })

test('signatures cover a jump of a year only after an hour, but a correction at once', () => {
  const machine = new Machine()
  const rightDate = machine.date
  machine.jump(365 * dayMs)
  assert.deepEqual(machine.history.signingDates(true), { earliest: rightDate, latest: rightDate })
  machine.run(hourMs)
  assert.deepEqual(machine.history.signingDates(true), { earliest: rightDate + hourMs, latest: machine.date })

  const withoutBattery = new Machine()
  withoutBattery.restart(-3650 * dayMs)
  withoutBattery.jump(3750 * dayMs)
  assert.equal(withoutBattery.history.signingDates(true).latest, withoutBattery.date)
})

test('without a jump, age follows the date, also for things from before the first start', () => {
  const machine = new Machine()
  machine.jump(2000)
  const { history, date } = machine
  assert.ok(history.hasAge(date - weekMs, weekMs) && !history.hasAge(date - weekMs + 1, weekMs))
  assert.deepEqual([history.jumpCount(), history.keptInLog(weekMs).earliest], [0, date - weekMs])
})

for (const way of ways)
  test(`a month that really passed (${way}) is signed for at once, and counts for logs after a day`, () => {
    const machine = new Machine()
    const before = machine.date
    machine[way](30 * dayMs)
    assert.equal(machine.history.signingDates().latest, machine.date)
    machine.run(hourMs)
    assert.equal(machine.history.recentJumpMs(), 0)
    machine.run(dayMs - hourMs)
    assert.equal(machine.history.keptInLog(weekMs).earliest, machine.date - weekMs)
    assert.ok(!machine.history.hasAge(before, weekMs))
    machine.run(weekMs - dayMs)
    assert.ok(machine.history.hasAge(before, weekMs))
    machine.run(23 * dayMs)
    assert.deepEqual(machine.history.signingDates(), { earliest: machine.date, latest: machine.date })
  })

test('a clock that was ahead from the first start does not age what other edges have dated', () => {
  const machine = new Machine()
  machine.jump(-365 * dayMs)
  assert.ok(!machine.history.hasAge(machine.date - hourMs, weekMs))
})

test('a clock that keeps jumping has a bounded history, and a small step is not reported', () => {
  const machine = new Machine()
  for (let i = 0; i < 1100; i++) {
    machine.jump(60_000)
    machine.run(1000)
  }
  assert.deepEqual([machine.history.saved().jumps.length, machine.history.recentJumpMs()], [1000, 0])
})

for (const way of ways)
  for (const days of [1, 200])
    test(`a correction from a year to ${days} days ahead leaves a gap of that length (${way})`, () => {
      const machine = new Machine()
      const rightDate = machine.date + hourMs
      machine[way](365 * dayMs)
      machine.run(hourMs)
      machine.jump((days - 365) * dayMs)
      const gap = { from: rightDate, to: machine.date }
      machine.run(hourMs)
      assert.deepEqual(machine.history.gaps(), [gap])
      machine.jump(-days * dayMs)
      assert.deepEqual(machine.history.gaps(), [])
    })

test('an error that is corrected leaves the gap of earlier downtime as it was', () => {
  const machine = new Machine()
  machine.restart(hourMs)
  const gaps = machine.history.gaps()
  for (const ms of [weekMs, -weekMs, -dayMs, dayMs]) {
    machine.run(hourMs)
    machine.jump(ms)
    if (ms === -weekMs) assert.deepEqual(machine.history.gaps(), gaps)
  }
  assert.deepEqual(machine.history.skipped(), [])
})
