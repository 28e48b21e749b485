import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { paymentApi, type UsageReportsResponse } from '../../../base/api/payments.ts'
import { silentLog } from '../../../base/io/log.ts'
import { serve } from '../../../edge/serve-route.ts'
import { callRoute } from '../../../edge/testing-routes.ts'
import { reportPages } from '../../../registry-contract/payments/report-pages.ts'
import type { UsageReport } from '../../../registry-contract/payments/usage-report.ts'
import { openReportStore } from './usage-report-store.ts'

const folder = mkdtempSync(join(tmpdir(), 'inxt-reports-'))
const store = await openReportStore(folder, silentLog)
after(() => {
  store.close()
  rmSync(folder, { recursive: true })
})

/** The number of edges that report in each period. A report has 300 kB, so the last period has 18 MB. */
const counts = [2, 2, 7, 60]
const keys = counts.flatMap((count, start) =>
  Array.from({ length: count }, (_, i) => {
    const peerKey = `${100 + i}`
    store.add({ start, peerKey, address: 'x'.repeat(300_000) } as UsageReport)
    return `${start} ${peerKey}`
  }),
)
const keysOf = (reports: readonly unknown[]): string[] =>
  (reports as UsageReport[]).map(({ start, peerKey }) => `${start} ${peerKey}`)

test('a client reads every report once, in pages of at most 1 MiB, and waits for the rate limit', async () => {
  const routes = serve({ ...paymentApi.reports, rate: { perS: 2, burst: 5 } }, ({ query }) =>
    store.page(query),
  )
  let receivedAt = 0
  const pages = reportPages(
    {
      async page({ from, until, after }) {
        const query = `from=${from}&until=${until}&after=${after}`
        return (await callRoute(routes, paymentApi.reports, { query, receivedAt })) as UsageReportsResponse
      },
      pause: async ms => (receivedAt += ms),
    },
    0,
    counts.length,
  )
  const read: string[] = []
  for await (const page of pages) {
    assert.ok(JSON.stringify(page).length <= 1024 * 1024)
    read.push(...keysOf(page))
  }
  assert.deepEqual(read, keys)
  assert.ok(receivedAt > 0)
})

test('a client of the last release gets whole periods or an error, and never a part of one', () => {
  const page = (from: number): [number, number | null] => {
    const { reports, next } = JSON.parse(Buffer.from(store.page({ from, until: 9 })).toString())
    return [reports.length, next]
  }
  assert.deepEqual([0, 1, 2].map(page), [
    [2, 1],
    [2, 2],
    [7, 3],
  ])
  assert.throws(() => page(3), { code: 'bytes/too-large' })
})

test('an edge cannot keep a client in a loop', async () => {
  const source = { page: async () => ({ reports: [], next: 0, after: 'a' }), pause: async () => {} }
  await assert.rejects(
    async () => {
      for await (const page of reportPages(source, 0, 9)) assert.deepEqual(page, [])
    },
    { code: 'edge/failed' },
  )
})
