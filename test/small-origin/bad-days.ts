// Visitors on a bad day: beside a scraper, and while the origin hangs.

import { delay } from '../../base/io/clock.ts'

/** Resolves to the page, and rejects for any status but 200. */
type Visit = (path: string) => Promise<string>

const scraperRequests = 200
const visits = 30
/** An edge lets one page's worth of requests pass, in addition to the first six (docs/design/origins.md). */
const unslowedPages = 110

export function summary(timesMs: readonly number[]): string {
  const sorted = timesMs.map(Math.round).sort((a, b) => a - b)
  return `median ${sorted[sorted.length >> 1]} ms, longest ${sorted.at(-1)} ms`
}

async function timed(visit: Visit, path: string) {
  const startedAt = performance.now()
  const page = await visit(path)
  return { page, ms: performance.now() - startedAt }
}

export async function besideScraper(visit: Visit, scrape: Visit) {
  const aloneMs: number[] = []
  for (let i = 0; i < 5; i++) aloneMs.push((await timed(visit, `/search/alone/${i}`)).ms)
  const scraper = { pages: 0, errors: 0 }
  let isOver = false
  let serial = 0
  const keepOneOpen = async (): Promise<void> => {
    while (!isOver) {
      const isServed = await scrape(`/search/${serial++}`).then(Boolean, () => false)
      scraper[isServed ? 'pages' : 'errors']++
      if (!isServed) await delay(1000)
    }
  }
  const scraping = Array.from({ length: scraperRequests }, keepOneOpen)
  const waitsMs: number[] = []
  let pagesAhead = 0
  try {
    await delay(500)
    const firstWaitMs = (await timed(visit, '/search/first')).ms
    while (scraper.pages < unslowedPages) await timed(visit, '/search/early')
    for (let i = 0; i < visits; i++) {
      // Uneven pauses keep the visits out of step with the workers.
      await delay(100 + ((37 * i) % 200))
      const before = scraper.pages
      waitsMs.push((await timed(visit, `/search/mine/${i}`)).ms)
      pagesAhead += scraper.pages - before
    }
    return { aloneMs, firstWaitMs, waitsMs, pagesAhead, scraper: { ...scraper } }
  } finally {
    isOver = true
    await Promise.all(scraping)
  }
}

/** A visitor arrives every 200 ms, from the moment at which the origin hangs and the page has expired. */
export async function duringHang(visit: Visit, hang: () => void) {
  const path = '/article?ttl=2'
  const copy = await visit(path)
  hang()
  const results = await Promise.all(
    Array.from({ length: visits }, (_, i) => delay(3100 + 200 * i).then(() => timed(visit, path))),
  )
  return { copies: results.filter(({ page }) => page === copy).length, waitsMs: results.map(({ ms }) => ms) }
}
