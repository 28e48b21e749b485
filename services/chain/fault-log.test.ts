import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import type { Log } from '../../base/io/log.ts'
import { createFaultLog } from './fault-log.ts'

test('a lasting fault is logged every ten minutes, and its end once', () => {
  const lines: unknown[] = []
  const write = (...parts: unknown[]): void => void lines.push(parts.at(-1))
  let now = 0
  const faults = createFaultLog({ warn: write, info: write } as Pick<Log, 'warn' | 'info'>, () => now)
  for (; now < 1_200_000; now += 5000) faults.onFault(new Fault('chain/unreachable', `wait until ${now}`))
  faults.onRead()
  faults.onRead()
  assert.deepEqual(lines, [
    'reading the chain failed',
    'reading the chain failed',
    'reading the chain works again',
  ])
})
