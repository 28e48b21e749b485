import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Usage } from '../../../services/usage/api/usage.ts'
import { newUsage } from './unreported-usage.ts'

const payer = `0x${'a1'.repeat(20)}`
const sum = (site: string, amount: number): Usage => ({ service: 'traffic', site, unit: 'bytes', amount })

test('each use is reported once, also over midnight and in fractions', () => {
  const days: Record<string, Usage[]> = {
    '2026-12-21': [sum('mysite', 1e6)],
    '2026-12-22': [sum('mysite', 10.7)],
  }
  const usage = { days: () => Object.keys(days), read: (day: string) => days[day]! }
  const ownerOf = (site: string) => (site === 'mysite' ? payer : undefined)
  const first = newUsage(usage, { '2026-12-21': { 'mysite traffic bytes': 1e6 } }, ownerOf)
  assert.deepEqual(first.uses, [{ site: 'mysite', payer, service: 'traffic', unit: 'bytes', amount: 10 }])

  days['2026-12-22'] = [sum('mysite', 15.2), sum('nobody', 99)]
  days['2026-12-23'] = [sum('mysite', 3)]
  const second = newUsage(usage, first.counted, ownerOf)
  assert.deepEqual(
    second.uses.map(({ amount }) => amount),
    [8],
  )
  assert.deepEqual(newUsage(usage, second.counted, ownerOf).uses, [])
  days['2026-12-23'] = [sum('mysite', 1)]
  assert.deepEqual(newUsage(usage, second.counted, ownerOf).uses, [], 'a new file of sums begins at 0')
})
