import assert from 'node:assert/strict'
import { test } from 'node:test'
import { delaysOf, failuresOf, growthOf, type NeighboursReport, reportText } from './report.ts'
import { noFigures } from './visitors.ts'

function reportOf(
  quietMs: number,
  misusedMs: number,
  mib: readonly number[],
  everyMs = 10_000,
): NeighboursReport {
  const samples = mib.map((size, i) => ({ atMs: i * everyMs, pid: 1, residentBytes: size * 2 ** 20 }))
  const phase = (ms: number) => ({
    pages: { ...noFigures(), count: 1, ms: [ms] },
    names: { ...noFigures(), count: 1, ms: [1] },
    cores: 1,
    waitingShare: 0.1,
    samples: new Map([[1, samples]]),
  })
  return {
    quiet: phase(quietMs),
    misused: { ...phase(misusedMs), samples: new Map() },
    misuse: { junk: 9 },
    errors: [],
  }
}

test('a run fails if p99 more than doubles or the memory goes on growing', () => {
  const flat = [100, 150, 200, 200, 200, 205, 190, 210]
  assert.deepEqual([...delaysOf(reportOf(10, 20, flat)), ...growthOf(reportOf(10, 20, flat))], [])
  assert.match(delaysOf(reportOf(10, 21, flat))[0]!, /p99 of pages grew from 10\.0 to 21\.0 ms/)
  const growing = [100, 120, 140, 160, 180, 200, 220, 240]
  assert.deepEqual(growthOf(reportOf(10, 10, growing)), ['the memory of edge 1 grew from 160 to 240 MiB'])
  assert.deepEqual(growthOf(reportOf(10, 10, growing, 1000)), [], 'too short')
})

test('failed requests and broken promises are listed, and the figures are a table', () => {
  const report = reportOf(10, 10, [1])
  report.misused.names.failures.push('no answer')
  report.misused.names.failed++
  assert.deepEqual(failuresOf({ ...report, errors: ['a false name is stored'] }), [
    'no answer',
    'a false name is stored',
  ])
  assert.match(reportText(report), /\| DNS, under misuse \| 1 \| 1 \| 0 \| 1\.0 ms/)
})
