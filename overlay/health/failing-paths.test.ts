import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { RateLimiter } from '../../base/limits/rate-limiter.ts'
import { seededRandom } from '../../base/random.ts'
import {
  type CheckOutcome,
  FailingPaths,
  findProbers,
  type PathCheck,
  questionLimits,
} from './failing-paths.ts'
import { type FailedSite, RealAnswers } from './real-answers.ts'

const shop: FailedSite = { label: 'shop', host: 'shop.inxt' }
const orders: PathCheck = { ...shop, target: '/api/orders', kind: 'page' }

type Answers = (edge: string, check: PathCheck) => CheckOutcome | 'hangs'
const failsOnlyHere: Answers = edge => (edge === 'here' ? 'fails' : 'works')

/** An edge of an open network with two others, on a virtual clock. */
function createEdge(answers: Answers, restored: PathCheck[] = [], others = ['a', 'b']) {
  let now = 0
  let timers: { at: number; resolve: () => void }[] = []
  const delay = (ms: number) => new Promise<void>(resolve => timers.push({ at: now + ms, resolve }))
  const checkAt = async (at: string, check: PathCheck): Promise<CheckOutcome> => {
    edge.requests++
    const outcome = check.target === '/' ? 'works' : edge.answers(at, check)
    return outcome === 'hangs' ? delay(8000).then(() => 'fails') : outcome
  }
  const [byEdge, bySite] = [new RateLimiter(questionLimits.byEdge), new RateLimiter(questionLimits.bySite)]
  const visits = new RealAnswers(() => now)
  const paths = new FailingPaths(
    {
      answers: visits,
      checksOf: async ({ label, host }) =>
        ['/', orders.target].map(target => ({ ...orders, label, host, target })),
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
    visits,
    requests: 0,
    changes: [] as boolean[],
    async pass(seconds: number, failures: () => FailedSite[] = () => [shop]): Promise<void> {
      for (let i = 0; i < seconds; i++) {
        now += 1000
        for (const failure of failures()) visits.addFailure(failure)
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
    await edge.pass(3600)
    assert.deepEqual(edge.changes, [], name)
    assert.ok(edge.requests < 3600 / 2, `${name}: ${edge.requests} requests`)
  }
})

test("status 503 is an origin's rate limit while other requests succeed", async () => {
  const edge = createEdge(at => (at === 'here' ? 'unavailable' : 'works'))
  await edge.pass(300, () => {
    edge.visits.addSuccess('shop')
    return [shop]
  })
  assert.deepEqual(edge.changes, [])
})

test('a flood of errors at other sites does not hide a real failure', async () => {
  for (const decoy of ['fails', 'hangs'] as const) {
    const edge = createEdge((at, check) => (check.label === shop.label ? failsOnlyHere(at, check) : decoy))
    const flood = Array.from({ length: 60 }, (_, i) => ({ label: `site-${i}`, host: `site-${i}.inxt` }))
    await edge.pass(60, () => flood)
    await edge.pass(50, () => [shop, ...flood])
    assert.deepEqual(edge.paths.failing(), [orders], decoy)
  }
})

test('any number of failing requests causes one round of checks in 15 s, and none after the last', async () => {
  const edge = createEdge(() => 'works')
  await edge.pass(150, () => Array(100).fill(shop))
  await edge.pass(600, () => [])
  assert.equal(edge.requests, 2 * 10)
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
