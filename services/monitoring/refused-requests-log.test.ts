import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pino } from 'pino'
import { createMeter } from '../../base/meter.ts'
import { withLimitLog } from './refused-requests-log.ts'

test('refused requests are counted, and logged with their setting once in a while', () => {
  const lines: Record<string, unknown>[] = []
  const log = pino({}, { write: (line: string) => void lines.push(JSON.parse(line)) })
  const timers: (() => void)[] = []
  const after = (_: number, action: () => void): (() => void) => {
    timers.push(action)
    return () => {}
  }
  const meter = createMeter()
  const logged = withLimitLog(meter, log, { after })
  logged.count('http.answers.2xx')
  assert.equal(timers.length, 0)
  for (let i = 0; i < 3; i++) logged.count('http.limited.rate')
  logged.count('http.refused')
  timers.shift()!()
  assert.deepEqual(
    lines.map(({ refused }) => refused),
    [{ 'http.requestsPerClientPerS': 3, 'http.connectionsMax': 1 }],
  )
  assert.deepEqual(meter.read(), { 'http.answers.2xx': 1, 'http.limited.rate': 3, 'http.refused': 1 })
})
