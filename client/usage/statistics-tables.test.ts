import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addCount, bucketOf } from '../../services/usage/api/waits.ts'
import { responseTimesOf } from './response-times.ts'
import type { SiteStatistics } from './site-statistics.ts'
import { serverTable } from './statistics-tables.ts'

test('percentiles are within 10 %, and the parts are averages', () => {
  for (const slowestMs of [100, 777, 60_000]) {
    const sums = new Map(
      Object.entries({ 'DE all': 7, 'BR all': 1000, 'BR origin': 4, 'BR origin-ms': 1000 }),
    )
    for (let i = 1; i <= 1000; i++) addCount(sums, `BR ${bucketOf((slowestMs * i) / 1000)}`, 1)
    const [brazil, germany] = responseTimesOf(sums)
    assert.ok(Math.abs(brazil!.medianMs / (0.5 * slowestMs) - 1) < 0.1)
    assert.ok(Math.abs(brazil!.p95Ms / (0.95 * slowestMs) - 1) < 0.1)
    assert.deepEqual([brazil!.originMs, brazil!.edgesMs], [250, undefined])
    assert.partialDeepStrictEqual(germany, { value: 'DE', requests: 7, medianMs: 1, p95Ms: 1 })
  }
})

test('the row of a server adds up to its interface, and has no remainder that is not known', () => {
  const link = { bytes: 1000, monthBytes: 1024, allowanceBytes: 2048 }
  const edges = [
    { address: 'unmeasured', bytes: 1, edgeBytes: 0 },
    { address: 'shield', bytes: 50, edgeBytes: 400, link },
    { address: 'upgraded', bytes: 20, edgeBytes: 0, link: { bytes: 9, monthBytes: 9 } },
  ]
  const site = { edges } as unknown as SiteStatistics
  assert.deepEqual(serverTable([site, site])[2], [
    ['shield', '100 B', '800 B', '100 B', '1000 B', '1 KiB of 2 KiB'],
    ['upgraded', '40 B', '0 B', '–', '9 B', '9 B'],
    ['unmeasured', '2 B', '0 B', '–', '–', '–'],
  ])
})
