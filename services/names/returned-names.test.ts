import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ClockHistory } from '../../base/clock-history.ts'
import { watchReturnedNames } from './returned-names.ts'

const dayMs = 86_400_000

test('each jump is reported once, with the names that only seemed expired', () => {
  const lastDays: Record<string, number> = { expired: 5, shop: 100, lasting: 1000 }
  const registry = {
    names: () => Object.keys(lastDays).map(label => ({ label })),
    lookup: (label: string, date: number) => date < lastDays[label]! * dayMs,
  }
  let day = 10
  const clockHistory = new ClockHistory(
    () => 0,
    () => day * dayMs,
  )
  const reports: string[][] = []
  const check = watchReturnedNames(registry, clockHistory, labels => reports.push(labels))
  for (day of [10, 375, 375, 10, 10]) check()
  assert.deepEqual(reports, [[], ['shop']])
})
