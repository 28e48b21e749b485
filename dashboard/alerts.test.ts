import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type AlertSources, alertsOf } from './alerts.ts'

const day = 86_400_000
const report = {
  version: '1.10.0',
  closedPorts: [],
  isExcluded: false,
  chain: { healthy: true },
  content: { bytes: 1, bytesMax: 10 },
}
const well = {
  edge: { report, seen: { alive: 3, by: 3 } },
  others: [{ report: { ...report, version: '1.9.0' } }],
  earnings: { dueSince: 5 * day },
  reputation: { score: 0.9, excluded: false, evidence: [] },
  now: 10 * day,
}
const alerts = (changes: object): string[] => alertsOf({ ...well, ...changes } as unknown as AlertSources)
const withReport = (changes: object) => ({ edge: { ...well.edge, report: { ...report, ...changes } } })

test('an operator is warned before an edge loses money, and not otherwise', () => {
  assert.deepEqual(alerts({}), [])
  const evidence = [{ kind: 'reported-wrong-data', count: 2, at: 0 }]
  for (const [changes, expected] of [
    [{ reputation: { ...well.reputation, evidence } }, /2 other edges report wrong data/],
    [{ reputation: { ...well.reputation, score: 0.3 } }, /miss answers/],
    [withReport({ isExcluded: true }), /DNS does not name/],
    [withReport({ closedPorts: ['DNS'] }), /cannot reach DNS/],
    [withReport({ chain: { healthy: false } }), /cannot follow the chain/],
    [withReport({ content: { bytes: 95, bytesMax: 100 } }), /nearly full/],
    [withReport({ version: '1.8.0' }), /run version 1.9.0/],
    [{ edge: { ...well.edge, report: undefined } }, /does not answer/],
    [{ now: 36 * day }, /has not collected for a month/],
  ] as const) {
    const found = alerts(changes)
    assert.equal(found.length, 1, found.join())
    assert.match(found[0]!, expected)
  }
})
