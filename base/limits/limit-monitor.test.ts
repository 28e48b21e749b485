import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LimitMonitor, refusalMemoryMs } from './limit-monitor.ts'

const causesOf = (monitor: LimitMonitor, withSites = true): string[] =>
  monitor.findings({ withSites }).map(({ cause }) => cause)

test('a limit is reported from 80 % until its use is below 75 %', () => {
  const monitor = new LimitMonitor(() => 0)
  const use = { name: 'a.max', site: 'shop', used: 0, max: 100 }
  monitor.watch(() => [use])
  const causes = [79, 80, 75, 74, 79].map(used => {
    use.used = used
    return causesOf(monitor).join()
  })
  const at = (used: number): string => `a.max for shop is ${used} % used (${used} of 100)`
  assert.deepEqual(causes, ['', at(80), at(75), '', ''])
})

test('refusals add up, and are forgotten some time after the last one', () => {
  let now = 0
  const monitor = new LimitMonitor(() => now)
  monitor.refused({ name: 'a.max' })
  now += refusalMemoryMs - 1
  monitor.refused({ name: 'a.max' }, 2)
  now += refusalMemoryMs - 1
  assert.deepEqual(causesOf(monitor), ['a.max has refused 3 requests'])
  now++
  assert.deepEqual(causesOf(monitor), [])
})

test('refusals of many sites are bounded, and do not hide a limit of the edge', () => {
  const monitor = new LimitMonitor(() => 0)
  for (let i = 0; i < 5000; i++) monitor.refused({ name: 'a.max', site: `site${i}` })
  monitor.refused({ name: 'b.max' })
  assert.equal(causesOf(monitor).length, 1001)
  assert.deepEqual(causesOf(monitor, false), ['b.max has refused a request'])
})
