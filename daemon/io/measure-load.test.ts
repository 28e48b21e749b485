import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { createLoadMeter } from './measure-load.ts'

test('the load is that of the processor or of the limit for requests', () => {
  const meter = createMeter()
  const values = { 'clients.requestsPerSMax': 1 }
  const [free, limited] = [[], [{ source: 'test', values }]].map(layers =>
    createLoadMeter({ settings: settingsFrom(layers), meter }),
  )
  meter.count('http.requests', 1e9)
  const load = free!()
  assert.ok(load >= 0 && load <= 1, `${load}`)
  assert.ok(limited!() > 1000)
  const later = limited!()
  assert.ok(later <= 1, `${later}: earlier requests do not count again`)
})

test('CPU time that is reported late counts as one core at most', () => {
  let reportedMs = 0
  const threadMeters = [{ cpuMs: () => reportedMs, collect: async () => true }]
  const load = createLoadMeter({ settings: settingsFrom([]), meter: createMeter(), threadMeters })
  reportedMs = 1e9
  assert.equal(load(), 1)
})
