// Admission of processes on a machine with 1000 bytes, of which 200 are the reserve. Stores may use 70 of these.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ProcessMemory } from './process-memory.ts'
import { TestClock } from './testing-clock.ts'

test('concurrent starts cannot overbook the memory', async () => {
  const clock = new TestClock()
  let [started, refusals] = [0, 0]
  const measure = () => ({ totalBytes: 1000, freeBytes: 380 })
  const memory = new ProcessMemory(clock, measure, { watch() {}, refused: () => refusals++ })
  const start = () => memory.admit(100, () => new Promise(() => started++))
  void start()
  void start()
  await Promise.all([assert.rejects(start(), { code: 'function/limited' }), clock.pass(6000)])
  assert.deepEqual([started, refusals], [2, 1])
})

test('stores are admitted in order of arrival, and wait while the queue moves', async () => {
  const clock = new TestClock()
  const memory = new ProcessMemory(clock, () => ({ totalBytes: 1000, freeBytes: 250 }))
  const order: string[] = []
  const useTwice = async (name: string): Promise<void> => {
    for (let i = 0; i < 2; i++) {
      await memory.admit(100, () => new Promise<void>(resolve => clock.after(3000, resolve)))
      order.push(name)
    }
  }
  await Promise.all([...['a', 'b', 'c'].map(useTwice), clock.pass(20_000)])
  assert.equal(order.join(''), 'abcabc')
})

test('the least recently used idle process of any kind gives way, and no more than needed', async () => {
  const clock = new TestClock()
  const ended: number[] = []
  const memory = new ProcessMemory(clock, () => ({ totalBytes: 1000, freeBytes: 130 + 50 * ended.length }))
  for (const usedAt of [3, 1, 2])
    memory.addIdle(() => (ended.includes(usedAt) ? undefined : { usedAt, end: () => ended.push(usedAt) }))
  await Promise.all([memory.admit(100, async () => {}), clock.pass(1000)])
  assert.deepEqual(ended, [1, 2])
})

test('garbage is collected only when memory is short, and before a process ends', async () => {
  const clock = new TestClock()
  let freeBytes = 180
  const measure = () => ({ totalBytes: 1000, freeBytes })
  const memory = new ProcessMemory(clock, measure, undefined, () => (freeBytes += 100))
  memory.addIdle(() => ({ usedAt: 0, end: () => assert.fail('a process has ended') }))
  await memory.untilFree(50)
  assert.equal(freeBytes, 180)
  await Promise.all([memory.untilFree(100), clock.pass(1000)])
  assert.equal(freeBytes, 280)
})
