import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { RateLimiter } from '../../base/limits/rate-limiter.ts'
import { seededRandom } from '../../base/random.ts'
import { type CheckOutcome, FailingPaths, findProbers, questionLimits } from './failing-paths.ts'
import { checksFor, type PathCheck, shownPath, type VisitorFailure } from './path-checks.ts'

const visit: VisitorFailure = {
  label: 'shop',
  host: 'shop.inxt',
  method: 'GET',
  target: '/api/orders',
  hasCredentials: false,
  client: '192.0.2.1',
  origin: undefined,
}
const orders: PathCheck = { label: 'shop', host: 'shop.inxt', target: '/api/orders', kind: 'page' }

type Answers = (edge: string, check: PathCheck) => CheckOutcome | 'hangs'
const failsOnlyHere: Answers = edge => (edge === 'here' ? 'fails' : 'works')

/** An edge of an open network with two others, on a virtual clock. */
function createEdge(answers: Answers, restored: PathCheck[] = [], others = ['a', 'b']) {
  let now = 0
  let timers: { at: number; resolve: () => void }[] = []
  const delay = (ms: number) => new Promise<void>(resolve => timers.push({ at: now + ms, resolve }))
  const checkAt = async (at: string, check: PathCheck): Promise<CheckOutcome> => {
    edge.requests++
    const outcome = edge.answers(at, check)
    return outcome === 'hangs' ? delay(8000).then(() => 'fails') : outcome
  }
  const [byEdge, bySite] = [new RateLimiter(questionLimits.byEdge), new RateLimiter(questionLimits.bySite)]
  const paths = new FailingPaths(
    {
      othersFor: () => others,
      checkHere: check => checkAt('here', check),
      checkAt: async (at, check) =>
        byEdge.take(at, now) && bySite.take(`${at} ${check.label}`, now) ? checkAt(at, check) : 'unclear',
      isPrivate: false,
      onChange: (_, isFailing) => void edge.changes.push(isFailing),
      now: () => now,
      delay,
      random: seededRandom(1),
    },
    restored,
  )
  const edge = {
    answers,
    paths,
    requests: 0,
    changes: [] as boolean[],
    async pass(seconds: number, failures: () => Partial<VisitorFailure>[] = () => [{}]): Promise<void> {
      for (let i = 0; i < seconds; i++) {
        now += 1000
        for (const failure of failures()) paths.suspects.add({ ...visit, ...failure })
        void paths.turn()
        for (const { at, resolve } of timers) if (at <= now) resolve()
        timers = timers.filter(({ at }) => at > now)
        await setImmediate()
      }
    },
  }
  return edge
}

test('an edge leaves a site whose path fails or hangs only there, and returns without visitors', async () => {
  for (const [here, withinS] of [
    ['fails', 18],
    ['unavailable', 18],
    ['hangs', 35],
  ] as const) {
    const edge = createEdge(at => (at === 'here' ? here : 'works'))
    await edge.pass(withinS)
    assert.deepEqual(edge.paths.failing(), [orders], here)
    await edge.pass(600, () => [])
    assert.deepEqual(edge.changes, [true])
    edge.answers = () => 'works'
    await edge.pass(25, () => [])
    assert.deepEqual([edge.paths.failing(), edge.changes], [[], [true, false]])
  }
})

test('an edge that reaches no origin leaves sixty sites within a minute', async () => {
  const edge = createEdge(failsOnlyHere, [], ['a'])
  const visits = Array.from({ length: 60 }, (_, i) => ({
    client: `192.0.2.${i}`,
    label: `site-${i}`,
    host: `site-${i}.inxt`,
  }))
  await edge.pass(50, () => visits)
  assert.equal(edge.paths.failing().length, visits.length)
})

test('neither a visitor nor one dishonest edge makes it leave', async () => {
  const random = seededRandom(2)
  let count = 0
  const rows: Record<string, Answers> = {
    'only for the visitor': () => 'works',
    everywhere: () => 'fails',
    'by chance': () => (random.next() < 0.5 ? 'fails' : 'works'),
    'every second time': () => (count++ % 2 ? 'fails' : 'works'),
    'everywhere, with a liar': at => (at === 'a' ? 'works' : 'fails'),
    "at this edge's own limit": at => (at === 'here' ? 'unclear' : 'works'),
    'while the others are silent': at => (at === 'here' ? 'fails' : 'unclear'),
  }
  for (const [name, answers] of Object.entries(rows)) {
    const edge = createEdge(answers)
    await edge.pass(3600, () =>
      Array.from({ length: 3 }, () => ({ target: `/${random.next()}`.slice(0, 9) })),
    )
    assert.deepEqual(edge.changes, [], name)
    assert.ok(edge.requests < 2 * 3600, `${name}: ${edge.requests} requests`)
  }
})

test("status 503 is an origin's rate limit while other requests succeed", async () => {
  const edge = createEdge(at => (at === 'here' ? 'unavailable' : 'works'))
  await edge.pass(300, () => {
    edge.paths.suspects.addSuccess('shop')
    return [{}]
  })
  assert.deepEqual(edge.changes, [])
})

test('a flood of paths that fail everywhere does not hide a real failure', async () => {
  for (const client of ['192.0.2.1', '198.51.100.1'])
    for (const decoy of ['fails', 'hangs'] as const) {
      let count = 0
      const edge = createEdge((at, check) =>
        check.target === orders.target ? failsOnlyHere(at, check) : decoy,
      )
      const flood = () =>
        Array.from({ length: 30 }, () => {
          const label = count % 2 ? 'shop' : `site-${count % 500}`
          return { client, label, host: `${label}.inxt`, target: `/${count++}` }
        })
      await edge.pass(60, flood)
      await edge.pass(50, () => [{}, ...flood()])
      assert.deepEqual(edge.paths.failing(), [orders], `${client} ${decoy}`)
    }
})

test('a short outage and a single edge cause no request', async () => {
  const [restarting, single] = [createEdge(failsOnlyHere), createEdge(failsOnlyHere, [], [])]
  await restarting.pass(4)
  await restarting.pass(60, () => [])
  await single.pass(60)
  assert.deepEqual([restarting.requests, single.requests], [0, 0])
})

test('a restored verdict lasts until the path works, or fails everywhere', async () => {
  for (const [answers, withinS] of [
    [() => 'works', 3],
    [() => 'fails', 80],
  ] as [Answers, number][]) {
    const edge = createEdge(at => (at === 'here' ? 'fails' : 'unclear'), [orders])
    await edge.pass(99, () => [])
    assert.deepEqual(edge.paths.failing(), [orders])
    edge.answers = answers
    await edge.pass(withinS + 5, () => [])
    assert.deepEqual(edge.paths.failing(), [])
  }
})

test('only GET and HEAD are repeated, and nothing that may be a credential', () => {
  const rows: [Partial<VisitorFailure>, string[]][] = [
    [{ target: '/find?q=shoes' }, ['page /find', 'page /find?q=shoes']],
    [{ target: '/find?q=shoes', hasCredentials: true }, ['page /find']],
    [{ target: '/login?Token=1' }, ['page /login']],
    [{ target: '/login?t=0123456789abcdef0123' }, ['page /login']],
    [{ target: '/find?u=ann%40example.org' }, ['page /find']],
    [{ target: '/login/Zk3_9fQ-x7LmB2vT0aHw8c/now' }, ['page /login/000_000-00000000000000/now']],
    [
      { target: '/a/3f2c9e1b-7d4a-4c0e-9b1f-5a6d8e7c2b90', origin: '' },
      ['origin', 'page'].map(kind => `${kind} /a/00000000-0000-0000-0000-000000000000`),
    ],
    [{ target: '/leave/ann@example.org' }, ['page /leave/000@0000000.000']],
    [{ target: '/news/ten-tips-for-the-year-2026' }, ['page /news/ten-tips-for-the-year-2026']],
    [
      { target: '/CustomerServicePortal2/gr%C3%BC%C3%9Fe-aus-bern' },
      ['page /CustomerServicePortal2/gr%C3%BC%C3%9Fe-aus-bern'],
    ],
    [{ method: 'POST', target: '/pay?to=1', origin: 'https://example.org' }, ['origin /pay', 'page /']],
    [{ method: 'DELETE', target: '/api/orders?id=1' }, ['page /api/orders', 'page /']],
    [{ target: '/items/7/delete' }, ['page /']],
    [{ target: '/wp-cron.php?a=1', origin: '' }, ['origin /wp-cron.php', 'page /']],
    [{ target: '/count', origin: 'app:web' }, ['origin /count']],
    [{ target: 'http://other.inxt/', origin: '' }, []],
    [{ target: '/\x1b[2J' }, []],
  ]
  for (const [failure, expected] of rows) {
    const checks = [...checksFor({ ...visit, ...failure }).values()]
    assert.deepEqual(
      checks.map(({ kind, target }) => `${kind} ${target}`),
      expected,
    )
  }
  assert.equal(shownPath({ ...orders, target: '/reset/0123456789abcdef0123/now?a=1' }), '/reset/*/now')
})

test('on an open network, a majority must say that a path works', async () => {
  const rows: [answers: string, inTeam: number | undefined, amongStrangers: number | undefined][] = [
    ['', undefined, undefined],
    ['+', 1, 1],
    ['-+', 1, undefined],
    ['+++---', 1, undefined],
    ['-+-+++', 1, 4],
  ]
  for (const [answers, ...expected] of rows) {
    const found = [true, false].map(isPrivate =>
      findProbers([...answers], isPrivate, async one => one === '+'),
    )
    assert.deepEqual(
      (await Promise.all(found)).map(probers => probers?.length),
      expected,
      answers,
    )
  }
})
