// Reads the usage reports of one edge page by page (base/api/payments.ts), and waits when it limits the rate.

import type { UsageReportsResponse } from '../../base/api/payments.ts'
import { Fault, isFault } from '../../base/fault.ts'

export interface ReportSource {
  page(query: { from: number; until: number; after: string }): Promise<UsageReportsResponse>
  pause(ms: number): Promise<unknown>
}

/** An honest edge stores at most 1 GiB of reports, and fills its pages to about half or more. */
const pagesMax = 2048
const pauseMs = 500
const pausesMax = 20

/** Yields the unchecked reports of the periods that begin in [from, until), in seconds. Faults of the edge. */
export async function* reportPages(
  source: ReportSource,
  from: number,
  until: number,
): AsyncGenerator<readonly unknown[]> {
  let query = { from, until, after: '' }
  for (let pages = 0; pages < pagesMax; pages++) {
    const { reports, next, after = '' } = await patiently(source, query)
    yield reports
    if (next === null) return
    if (next < query.from || (next === query.from && after <= query.after))
      throw new Fault('edge/failed', 'the edge sent a page of usage reports twice')
    query = { from: next, until, after }
  }
  throw new Fault('edge/failed', `the edge has more than ${pagesMax} pages of usage reports`)
}

async function patiently(
  { page, pause }: ReportSource,
  query: Parameters<ReportSource['page']>[0],
): Promise<UsageReportsResponse> {
  for (let pauses = 0; ; pauses++) {
    try {
      return await page(query)
    } catch (error) {
      if (!isFault(error, 'net/limited') || pauses === pausesMax) throw error
      await pause(pauseMs)
    }
  }
}
