import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { LimitMonitor } from '../../base/limits/limit-monitor.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { Problems } from '../health/problems.ts'
import { watchLimits } from './watch-limits.ts'

function watched(isPrivateNetwork: boolean) {
  const settings = { ...settingsFrom([]), 'store.bytesMax': 1000 }
  const context = { settings, limits: new LimitMonitor(() => 0), meter: createMeter() }
  const usage = { blocks: 1, bytes: 1000, pinnedBytes: 0, bytesMax: 1000 }
  const spaces: string[] = []
  watchLimits(context, { store: { usage: () => usage }, objects: { spaces: () => spaces } }, isPrivateNetwork)
  const causes = () => context.limits.findings({ withSites: true }).map(({ cause }) => cause)
  return { ...context, usage, spaces, causes }
}

test('only pinned blocks fill the store, and objects are warned of before they are refused', () => {
  const { usage, spaces, causes } = watched(true)
  assert.deepEqual(causes(), [])
  usage.pinnedBytes = 800
  assert.deepEqual(causes(), ['store.bytesMax is 80 % used (800 B of 1000 B)'])
  usage.pinnedBytes = 600
  spaces.push('shop objects')
  assert.deepEqual(causes(), [
    'the part of store.bytesMax available for objects is 80 % used (600 B of 750 B)',
  ])
})

test('counted refusals are reported once, and those of single clients only to a team', () => {
  for (const isPrivateNetwork of [true, false]) {
    const { meter, causes } = watched(isPrivateNetwork)
    meter.count('http.limited.rate', 3)
    meter.count('certificates.limited')
    causes()
    assert.deepEqual(causes(), [
      ...(isPrivateNetwork ? ['http.requestsPerClientPerS has refused 3 requests'] : []),
      'certificates.ordersPerHour has refused a request',
    ])
  }
})

test('a refusal is news after a warning, and other warnings do not hide it', () => {
  const [limits, problems] = [new LimitMonitor(() => 0), new Problems(silentLog)]
  limits.watch(() => [...'abcd'].map(site => ({ name: 'a.max', site, used: 9, max: 10 })))
  const look = () => {
    problems.setAll('limit', limits.findings({ withSites: true }))
    return problems.list()[0]!
  }
  const before = look()
  limits.refused({ name: 'a.max', site: 'd' })
  const { what, subjects } = look()
  assert.match(what, /^a.max for d [^,]* has refused a request/)
  assert.ok(!before.subjects!.includes(subjects![0]!))
})
