import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CheckResults, createObservers, FailureReports } from './health-reports.ts'

const edges = ['a', 'b', 'c', 'd', 'e']

test('only the observers of an instance count, and only their last reports', () => {
  const observersOf = createObservers()
  const observers = observersOf('id', edges)
  assert.equal(observers.length, 3)
  assert.deepEqual(observersOf('id', [...edges].reverse()), observers, 'every edge finds the same ones')
  const reports = new FailureReports()
  const failing = new Set(['id'])
  for (const observer of edges) reports.apply({ observer, sequence: 2, expiresAt: 1000, failing })
  assert.equal(reports.count('id', observers), 3)
  const [first, second] = observers as [string, string]
  assert.ok(!reports.apply({ observer: first, sequence: 1, expiresAt: 1000, failing: new Set() }))
  assert.ok(reports.apply({ observer: second, sequence: 3, expiresAt: 2000, failing: new Set() }))
  assert.equal(reports.count('id', observers), 2)
  assert.ok(reports.isRepeated({ observer: first, sequence: 9, expiresAt: 9, failing: new Set(['id']) }))
  assert.ok(!reports.isRepeated({ observer: second, sequence: 9, expiresAt: 9, failing }))
  assert.ok(reports.expire(1000))
  assert.equal(reports.count('id', observers), 0)
  assert.ok(!reports.expire(2000), 'a report without failures changes nothing when it expires')
})

/** One character for each check: what was added, and whether the service fails after it. */
function history(checks: string): string {
  const results = new CheckResults()
  return [...checks]
    .map(check => {
      results.add(check === '+')
      return results.isFailing ? 'x' : '.'
    })
    .join('')
}

test('two failures in a row count, and a service that flaps must pass more often', () => {
  assert.equal(history('+-+-+-+'), '.......')
  assert.equal(history('--++'), '.xx.')
  assert.equal(history('--++--++++'), '.xx..xxxx.')
  const steady = '+'.repeat(60)
  assert.equal(history(`--++${steady}--++`).slice(-4), '.xx.')
})
