import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { type Setup, Traffic } from './testing-traffic.ts'

const [scraper, office, visitor] = ['192.0.2.1', '192.0.2.2', '198.51.100.1']
type Visit = Parameters<Traffic['visit']>[0]

/** Starts a scraper with random paths. */
function scraped(
  setup: Setup,
  differences: (index: number) => Partial<Visit> = () => ({}),
  open = 200,
): Traffic {
  const traffic = new Traffic(setup)
  const path = (): string => `/${traffic.random().toString(36).slice(2)}`
  traffic.keepOpen(open, index => ({ client: scraper, path: path(), ...differences(index) }))
  return traffic
}

/** Returns the longest wait of a visitor as a multiple of a page's time, after the scraper's allowance. */
function longestWait(traffic: Traffic, pageMs: number, pages = 30, allowances = 1): Promise<number> {
  const visit = async (): Promise<number> => {
    let longestMs = 0
    const { origin } = traffic
    for (const last = origin.pages + 106 * allowances; origin.pages < last;) await traffic.pass(pageMs)
    await traffic.pass(8 * pageMs)
    origin.loadMax = origin.pages = 0
    for (const endsAt = traffic.now() + pages * pageMs; traffic.now() < endsAt;) {
      longestMs = Math.max(longestMs, await traffic.visit({ client: visitor, path: '/mine' }))
      await traffic.pass(3 * pageMs * traffic.random())
    }
    return longestMs / pageMs
  }
  return traffic.run(visit())
}

/** Starts a client whose requests overtake the origin's queue. */
function fetchFiles(traffic: Traffic): void {
  void traffic.visit({ client: office, path: '/static' })
  traffic.after(1000, () => fetchFiles(traffic))
}

function assertAtMost(value: number, max: number): void {
  assert.ok(value <= max, `${value} is above ${max}`)
}

/** Returns the pages that the origin serves in `ms`, after as much time to adapt. */
async function pagesIn(traffic: Traffic, ms: number): Promise<number> {
  await traffic.run(traffic.pass(ms))
  const before = traffic.origin.pages
  await traffic.run(traffic.pass(ms))
  return traffic.origin.pages - before
}

describe('once a scraper has spent its allowance, a visitor waits at most three times as long as alone', () => {
  for (const workers of [1, 2, 5, 50])
    for (const pageMs of [20, 500, 2000])
      test(`${workers} workers, pages of ${pageMs} ms`, async () => {
        const traffic = scraped({ workers, pageMs, threads: 2 })
        assertAtMost(await longestWait(traffic, pageMs, workers < 5 ? 100 : 20), 3)
        assertAtMost(0.75 * workers * (workers < 5 ? 100 : 20), traffic.origin.pages)
      })

  const uneven = (_: string, random: () => number): number => 450 + 100 * random()
  const kinds: Record<string, (index: number) => Partial<Visit>> = {
    'one path': () => ({ path: '/search' }),
    'one connection': () => ({ thread: 0 }),
    'claims to want event streams': () => ({ fields: [['Accept', 'text/event-stream']] }),
    'aborts its requests': () => ({ abortsAfterMs: 400 }),
    'many addresses of one IPv6 network': index => ({ client: `2001:db8::${index.toString(16)}` }),
  }
  for (const [kind, differences] of Object.entries(kinds))
    for (const workers of [2, 5])
      test(`${workers} workers, ${kind}`, async () => {
        const traffic = scraped({ workers, pageMs: uneven, threads: 2 }, differences, 100)
        assertAtMost(await longestWait(traffic, 500), 3)
        assert.equal(traffic.refused, 0)
      })

  test('a scraper that aborts each request at once, and has only one open', async () => {
    const traffic = scraped({ workers: 5, pageMs: uneven }, () => ({ abortsAfterMs: 10 }), 1)
    assertAtMost(await longestWait(traffic, 500), 3)
  })

  test('two edges, and three scrapers', async () => {
    assertAtMost(await longestWait(scraped({ workers: 5, pageMs: uneven, edges: 2 }), 500, 30, 2), 3)
    const three = scraped({ workers: 5, pageMs: uneven }, index => ({ client: `192.0.2.${index % 3}` }))
    assertAtMost(await longestWait(three, 500, 30, 3), 3)
  })

  test('an origin that has hung for so long that all pages passed as long polls', async () => {
    let pageMs = 500
    const traffic = scraped({ workers: 5, pageMs: () => pageMs, threads: 2 }, () => ({ path: '/search' }))
    await traffic.run(traffic.pass(15_000))
    pageMs = 40_000
    await traffic.run(traffic.pass(30_000))
    pageMs = 500
    await traffic.run(traffic.pass(90_000))
    assertAtMost(await longestWait(traffic, 500), 3)
  })

  for (const workers of [2, 5])
    for (const pageMs of [4000, 8000])
      for (const hasFiles of [false, true])
        test(`${workers} workers, pages of ${pageMs} ms${hasFiles ? ' that files overtake' : ''}`, async () => {
          const setup: Setup = { workers, pageMs: (_, random) => pageMs * (0.9 + 0.2 * random()), threads: 2 }
          const traffic = scraped(setup, () => ({ path: '/search' }))
          if (hasFiles) fetchFiles(traffic)
          assertAtMost(await longestWait(traffic, pageMs, 20), 3)
          assertAtMost(traffic.origin.loadMax, 3 * workers)
          assertAtMost(0.75 * workers * 20, traffic.origin.pages)
        })

  test('slow pages through two edges', async () => {
    const traffic = scraped({ workers: 5, pageMs: 8000, edges: 2 }, () => ({ path: '/search' }))
    fetchFiles(traffic)
    assertAtMost(await longestWait(traffic, 8000, 20, 2), 3)
  })

  test('an origin that becomes slower', async () => {
    let pageMs = 50
    const traffic = scraped({ workers: 5, pageMs: () => pageMs })
    await traffic.run(traffic.pass(3000))
    pageMs = 500
    assertAtMost(await longestWait(traffic, 500, 60), 3)
  })
})

test('a new scraper delays a visitor by its allowance at most', async () => {
  for (const workers of [1, 5, 50]) {
    const traffic = scraped({ workers, pageMs: 500, threads: 2 })
    const waitMs = await traffic.run(traffic.visit({ client: visitor, path: '/mine' }))
    assertAtMost(waitMs, 500 * Math.ceil(110 / workers))
  }
})

describe('beside a crawler that pauses between batches, the median visitor waits at most three times as long', () => {
  for (const batch of [30, 100, 300])
    for (const pauseMs of [1100, 2000])
      for (const hasListing of [false, true])
        test(`${batch} pages, ${pauseMs} ms${hasListing ? ', and one quick page' : ''}`, async () => {
          const traffic = new Traffic({ workers: 5, pageMs: 500, threads: 2 })
          const page = () => traffic.visit({ client: scraper, path: `/${traffic.random().toString(36)}` })
          const crawl = async (): Promise<never> => {
            for (;;) {
              await Promise.all(Array.from({ length: batch }, page))
              await traffic.pass(pauseMs)
              if (hasListing) await page()
            }
          }
          void crawl()
          await traffic.run(traffic.pass(60_000))
          const waits: number[] = []
          for (let i = 0; i < 41; i++) {
            waits.push(await traffic.run(traffic.visit({ client: visitor, path: '/mine' })))
            await traffic.run(traffic.pass(6000 * traffic.random()))
          }
          assertAtMost(waits.sort((a, b) => a - b)[20]!, 3 * 500)
        })
})

describe('one busy client keeps its throughput', () => {
  const origins: Record<string, Setup['pageMs']> = {
    'equal pages': 100,
    'random times': (_, random) => -100 * Math.log(1 - random()),
    'files and slow pages': (_, random) => (random() < 0.8 ? 5 : 480),
    'a few quick pages': (_, random) => (random() < 0.05 ? 5 : 105),
  }
  for (const [kind, pageMs] of Object.entries(origins))
    for (const workers of [10, 1000])
      test(`${workers} workers, ${kind}`, async () => {
        const traffic = scraped({ workers, pageMs, threads: 2 }, undefined, 40)
        // The window learns nothing from the client's allowance.
        await traffic.run(traffic.pass(2000))
        assertAtMost(0.85 * 30 * Math.min(workers, 40), await pagesIn(traffic, 3000))
        assert.equal(traffic.refused, 0)
      })

  test('a quick origin needs no timer for a request', async () => {
    const traffic = scraped({ workers: 1000, pageMs: 1 }, undefined, 40)
    await traffic.run(traffic.pass(50))
    const { timers } = traffic
    assertAtMost(760, await pagesIn(traffic, 20))
    assertAtMost(traffic.timers - timers, 1)
  })

  test('delays that a saturated edge causes itself hold nothing back, but slow pages still do', async () => {
    const quick = scraped({ workers: 1, pageMs: 0.5, isEdgeSaturated: true }, undefined, 80)
    await quick.run(quick.pass(1000))
    const { timers } = quick
    await quick.run(quick.pass(1000))
    assertAtMost(quick.timers - timers, 10)
    assertAtMost(await longestWait(scraped({ workers: 5, pageMs: 500, isEdgeSaturated: true }), 500), 3)
  })

  test('a visitor who leaves a page while it loads waits for one abandoned response at most', async () => {
    const traffic = new Traffic({ workers: 1000, pageMs: 500 })
    const parts = Array.from({ length: 20 }, () =>
      traffic.visit({ client: visitor, path: '/', abortsAfterMs: 100 }),
    )
    await traffic.run(Promise.all(parts))
    assertAtMost(await traffic.run(traffic.visit({ client: visitor, path: '/next' })), 2 * 500)
  })

  test('six requests of a browser, and single requests of a crowd, never wait at the edge', async () => {
    const traffic = new Traffic({ workers: 1000, pageMs: 500 })
    const clients = [...Array(6).fill(office), ...Array.from({ length: 100 }, (_, i) => `203.0.113.${i}`)]
    const waits = await traffic.run(Promise.all(clients.map(client => traffic.visit({ client, path: '/' }))))
    assert.deepEqual(new Set(waits), new Set([500]))
  })
})

describe('the pictures of a page', () => {
  /** Returns the time for all of them. A browser keeps up to 100 requests open. */
  async function load(traffic: Traffic, pictures: number, abortsAfterMs = 100_000): Promise<number> {
    const startedAt = traffic.now()
    let requested = 0
    const stream = async (): Promise<void> => {
      while (requested++ < pictures) await traffic.visit({ client: visitor, path: '/1.png', abortsAfterMs })
    }
    await traffic.run(Promise.all(Array.from({ length: 100 }, stream)))
    return traffic.now() - startedAt
  }

  test('pass at once, page after page, and beside a long poll', async () => {
    const traffic = new Traffic({ workers: 1000, pageMs: (_, random) => 100 + 200 * random(), threads: 2 })
    void traffic.visit({ client: visitor, path: '/poll' })
    for (let page = 0; page < 10; page++) assertAtMost(await load(traffic, 100), 300)
  })

  test('pass at once after the visitor has left other pages', async () => {
    const traffic = new Traffic({ workers: 1000, pageMs: 300 })
    for (let page = 0; page < 3; page++) {
      await load(traffic, 100, 100)
      await traffic.run(traffic.pass(3100))
      assert.equal(await load(traffic, 100), 300)
    }
  })

  test('may be many if they find no queue, and handshakes are none', async () => {
    const traffic = new Traffic({ workers: 1000, pageMs: 100, connectMs: 200, threads: 2 })
    await load(traffic, 6)
    assertAtMost(await load(traffic, 500), 200 + 5 * 100)
  })

  test('are all that a scraper gets in before it is slowed', async () => {
    const traffic = scraped({ workers: 5, pageMs: 500 }, undefined, 1000)
    await traffic.run(traffic.pass(15_000))
    assertAtMost(traffic.origin.loadMax, 110)
    assertAtMost(traffic.origin.load, 10)
  })
})

describe('a burst of 30 requests', () => {
  const burst = (traffic: Traffic, path: string, client = office): Promise<number> =>
    Promise.all(Array.from({ length: 30 }, (_, i) => traffic.visit({ client, path: `${path}/${i}` }))).then(
      waits => Math.max(...waits),
    )

  const queries = { even: () => 3000, uneven: (random: () => number) => 100 + 2900 * random() }
  for (const [kind, queryMs] of Object.entries(queries))
    test(`of ${kind} queries runs at once at an origin with room, each time and beside other clients`, async () => {
      const pageMs: Setup['pageMs'] = (path, random) =>
        path.startsWith('/query') ? queryMs(random) : 5 + 400 * random()
      const traffic = new Traffic({ workers: 1000, pageMs, threads: 2 })
      traffic.keepOpen(1, () => ({ client: visitor, path: '/mine' }))
      for (const pauseMs of [0, 2000, 2000, 2000, 40_000]) {
        await traffic.run(traffic.pass(pauseMs))
        await traffic.run(burst(traffic, '/file'))
        const both = [burst(traffic, '/query'), burst(traffic, '/query', '192.0.2.3')]
        assertAtMost(Math.max(...(await traffic.run(Promise.all(both)))), 1.05 * 3000)
      }
    })

  test('still runs at once after a colleague has sent one of the same slow queries', async () => {
    const traffic = new Traffic({ workers: 1000, pageMs: 3000, threads: 2 })
    for (let round = 0; round < 3; round++) {
      traffic.after(500, () => void traffic.visit({ client: visitor, path: '/query' }))
      assertAtMost(await traffic.run(burst(traffic, '/query')), 1.05 * 3000)
      await traffic.run(traffic.pass(5000))
    }
  })

  test('waits at the edge if slow bursts follow each other without a pause', async () => {
    const traffic = new Traffic({ workers: 5, pageMs: 500, threads: 2 })
    const scrape = async (): Promise<never> => {
      for (;;) await burst(traffic, '/search', scraper)
    }
    void scrape()
    await longestWait(traffic, 500)
    assertAtMost(await longestWait(traffic, 500), 3)
  })
})

describe('an office behind one address', () => {
  const page = { client: office, path: '/page' }

  test('its long polls reach the origin, and its pages pass them at all times', async () => {
    const traffic = new Traffic({ workers: 5, pageMs: 50, pollMs: 20_000, threads: 2 })
    traffic.keepOpen(200, index => ({
      client: office,
      path: `/poll/${index}?since=${traffic.now()}`,
      thread: 0,
    }))
    for (let ms = 0; ms < 65_000; ms += 550) {
      assert.equal(await traffic.run(traffic.visit({ ...page, thread: 1 })), 50)
      if (ms > 10_500 && ms < 19_000) assert.equal(traffic.origin.polls, 200)
      await traffic.run(traffic.pass(500))
    }
    assertAtMost(190, traffic.origin.polls)
  })

  test('long polls need no pages beside them, and no common path', async () => {
    const letters = (index: number): string => String(index).replace(/\d/g, digit => 'abcdefghij'[+digit]!)
    for (const [pathOf, ms] of [
      [() => '/poll', 10_500],
      [(index: number) => `/poll/${letters(index)}`, 21_000],
    ] as const) {
      const traffic = new Traffic({ workers: 5, pageMs: 50 })
      traffic.keepOpen(200, index => ({ client: office, path: pathOf(index) }))
      await traffic.run(traffic.pass(ms))
      assert.equal(traffic.origin.polls, 200)
    }
  })

  test('long polls that events end early reach the origin', async () => {
    const pollMs = (random: () => number): number => Math.min(30_000, -30_000 * Math.log(1 - random()))
    const traffic = new Traffic({ workers: 5, pageMs: 50, pollMs })
    traffic.keepOpen(200, () => ({ client: office, path: '/poll' }))
    await traffic.run(traffic.pass(29_000))
    assertAtMost(195, traffic.origin.polls)
  })

  test('short polls reach the origin beside a scraper, and give it no room', async () => {
    const traffic = scraped({ workers: 5, pageMs: 500, pollMs: 5000, threads: 2 })
    await traffic.run(traffic.pass(20_000))
    traffic.keepOpen(200, () => ({ client: office, path: '/poll' }))
    await traffic.run(traffic.pass(52_000))
    assert.equal(traffic.origin.polls, 200)
    assertAtMost(await longestWait(traffic, 500), 3)
  })

  test('event streams open within moments, and take no slots', async () => {
    const traffic = new Traffic({ workers: 5, pageMs: 50 })
    const streams = Array.from({ length: 200 }, () => traffic.visit({ client: office, path: '/events' }))
    assertAtMost(Math.max(...(await traffic.run(Promise.all(streams)))), 100)
    assert.equal(await traffic.run(traffic.visit(page)), 50)
  })

  test('more long polls than may wait are not refused', async () => {
    const traffic = new Traffic({ workers: 5, pageMs: 50, waitingPerSiteMax: 100 })
    traffic.keepOpen(1000, () => ({ client: office, path: '/poll' }))
    await traffic.run(traffic.pass(11_000))
    assert.deepEqual([traffic.origin.polls, traffic.refused], [1000, 0])
  })

  test('its long polls give a scraper no room', async () => {
    const traffic = scraped({ workers: 5, pageMs: 500 })
    await traffic.run(traffic.pass(42_000))
    traffic.keepOpen(200, () => ({ client: office, path: '/poll' }))
    await traffic.run(traffic.pass(20_000))
    assert.equal(traffic.origin.polls, 200)
    assertAtMost(await longestWait(traffic, 500), 3)
  })
})

describe('the limit of the owner', () => {
  test('holds for slow pages, in all threads, and for requests whose clients have left', async () => {
    for (const abortsAfterMs of [60_000, 4000]) {
      const traffic = scraped(
        { workers: 5, pageMs: 10_000, concurrency: 5, threads: 2 },
        () => ({ abortsAfterMs }),
        20,
      )
      assertAtMost(await longestWait(traffic, 10_000, 10), 3)
      assert.equal(traffic.origin.loadMax, 5)
    }
  })

  test('a scraper leaves one slot to visitors, in whichever thread they arrive', async () => {
    for (const concurrency of [2, 5]) {
      const pageMs = (path: string): number => (path === '/mine' ? 50 : 4000)
      const traffic = scraped({ workers: concurrency, pageMs, concurrency, threads: 3 })
      await traffic.run(traffic.pass(40_000))
      assert.equal(await longestWait(traffic, 50, 200), 1)
      assert.deepEqual([traffic.origin.load, traffic.origin.loadMax], [concurrency - 1, concurrency])
    }
  })

  test('holds for a crowd, and leaves out event streams', async () => {
    const traffic = new Traffic({ workers: 100, pageMs: 50, concurrency: 3 })
    const visits = Array.from({ length: 100 }, (_, i) =>
      traffic.visit({ client: `203.0.113.${i}`, path: i < 10 ? '/events' : '/' }),
    )
    await traffic.run(Promise.all(visits))
    assert.deepEqual([traffic.origin.loadMax, traffic.origin.pages, traffic.refused], [3, 90, 0])
  })
})
