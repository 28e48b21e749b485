// Ages and log retention on a machine whose clock jumps, sleeps and restarts.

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
      assert.equal(machine.history.recentJumpMs() === 0, begin === 'restart' && days > 0)
      machine.run(hourMs / 2)
      machine.restart(0)
      assert.ok(!machine.history.hasAge(before, weekMs))
      const kept = machine.history.keptInLog(weekMs)
      assert.ok(kept.earliest < before && rightDate < kept.latest)

      machine[end](-days * dayMs)
      machine.run(weekMs - hourMs)
      assert.ok(!machine.history.hasAge(during, weekMs))
      machine.run(hourMs)
      assert.ok(machine.history.hasAge(before, weekMs))
      assert.equal(machine.history.hasAge(during, weekMs), days < 0)
    })

test('the last jump is reported for an hour, but downtime is not', () => {
  const machine = new Machine()
  machine.restart(dayMs)
  assert.deepEqual([machine.history.recentJumpMs(), machine.history.hasSkippedTime()], [0, true])
  for (const ms of [weekMs, -weekMs]) {
    machine.jump(ms)
    machine.run(hourMs - 1)
    assert.equal(machine.history.recentJumpMs(), ms)
  }
  machine.run(1)
  assert.equal(machine.history.recentJumpMs(), 0)
})

test('a laptop that is awake for two hours a day keeps a log of a week for less than three weeks', () => {
  const machine = new Machine()
  for (let day = 0; day < 60; day++) {
    machine.jump(22 * hourMs)
    machine.run(2 * hourMs)
    assert.ok(machine.history.keptInLog(weekMs).earliest > machine.date - 3 * weekMs)
  }
})

test('without a jump, age follows the date, also for things from before the first start', () => {
  const machine = new Machine()
  machine.jump(2000)
  const { history, date } = machine
  assert.ok(history.hasAge(date - weekMs, weekMs) && !history.hasAge(date - weekMs + 1, weekMs))
  assert.deepEqual([history.jumpCount(), history.keptInLog(weekMs).earliest], [0, date - weekMs])
})

for (const way of ways)
  test(`a month that really passed (${way}) counts for logs after a day, and for other data after a week`, () => {
    const machine = new Machine()
    const before = machine.date
    machine[way](30 * dayMs)
    machine.run(dayMs)
    assert.equal(machine.history.keptInLog(weekMs).earliest, machine.date - weekMs)
    assert.ok(!machine.history.hasAge(before, weekMs))
    machine.run(weekMs - dayMs)
    assert.ok(machine.history.hasAge(before, weekMs))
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

test('a jump ahead is not settled, also after a correction while the process was stopped', () => {
  const machine = new Machine()
  machine.run(dayMs)
  machine.jump(-365 * dayMs)
  machine.run(dayMs)
  machine.restart(365 * dayMs)
  machine.run(weekMs)
  const right = machine.date
  machine.jump(100 * dayMs)
  assert.equal(machine.history.settledDate(), right)
})
