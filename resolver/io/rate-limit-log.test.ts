import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pino } from 'pino'
import { parseIpv4 } from '../../base/ip-address.ts'
import { createLimitLog } from './rate-limit-log.ts'

test('logs held back answers after a second, then once a minute while there are any', () => {
  const lines: Record<string, unknown>[] = []
  const log = pino({}, { write: (line: string) => void lines.push(JSON.parse(line)) })
  const timers: { delayMs: number; action: () => void }[] = []
  const after = (delayMs: number, action: () => void): (() => void) => {
    timers.push({ delayMs, action })
    return () => {}
  }
  const onLimited = createLimitLog(log, { after })
  const [one, other] = ['192.0.2.1', '198.51.100.1'].map(text => parseIpv4(text)!)
  onLimited(other!, 'drop')
  for (let i = 0; i < 3; i++) onLimited(one!, 'slip')
  assert.deepEqual([lines.length, timers.length, timers[0]!.delayMs], [0, 1, 1000])
  timers.shift()!.action()
  const { truncated, dropped, network } = lines[0]!
  assert.deepEqual({ truncated, dropped, network }, { truncated: 3, dropped: 1, network: '192.0.2.0/24' })
  onLimited(one!, 'slip')
  assert.deepEqual([timers.length, timers[0]!.delayMs], [1, 60_000])
  timers.shift()!.action()
  timers.shift()!.action()
  assert.deepEqual([lines.length, timers.length], [2, 0], 'a minute without events ends the timer')
})
