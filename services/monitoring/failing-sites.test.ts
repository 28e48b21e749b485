import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyResponse, emptyTrace } from '../../edge/semantics/message.ts'
import { testTarget } from '../health/api/testing-targets.ts'
import { TrafficCounter } from '../usage/traffic-counter.ts'
import { FailingSites, isForVisitors } from './failing-sites.ts'

/** Takes the requests and errors of each half minute. Returns an x for each verdict that the failure lasts. */
function verdicts(...steps: (readonly [number, number])[]): string {
  const sites = new FailingSites()
  const marks = steps.map(([requests, errors], i) => {
    sites.add('shop', requests, errors, i * 30_000)
    return sites.judge(i * 30_000)[0]?.isLasting ? 'x' : '.'
  })
  return marks.join('')
}
const times = (count: number, requests: number, errors: number) =>
  Array.from({ length: count }, () => [requests, errors] as const)

test('a site fails if its errors last, until it gives good answers', () => {
  assert.equal(verdicts(...times(4, 100, 100), ...times(2, 100, 0)), '..xx..')
  assert.equal(verdicts(...times(6, 1, 1), ...times(8, 1, 0)), '....xxxxxx....')
})

test('a burst or a small share of errors is not a failure', () => {
  assert.equal(verdicts([100, 100], ...times(5, 0, 0)), '......')
  assert.equal(verdicts(...times(6, 1000, 100)), '......')
})

test('a failing site counts as such only while its errors are recent', () => {
  assert.match(verdicts(...times(3, 9, 9), ...times(40, 0, 0)), /^\.\.x{7}\.+$/)
  assert.match(verdicts(...times(3, 9, 9), ...times(20, 0, 0), [1, 1]), /^\.\.x{7}\.+x$/)
})

test('the errors of a site end when its origin recovers, also if that failed only at this edge', () => {
  const healthy = testTarget('shop', { state: 'healthy', reason: '' })
  const causes = [
    { target: testTarget('shop'), failingOnlyHere: [] },
    { target: healthy, failingOnlyHere: [healthy] },
    { target: healthy, failingOnlyHere: [] },
  ]
  const listed = causes.map(({ target, failingOnlyHere }) => {
    const sites = new FailingSites()
    for (const now of [0, 60_000]) sites.add('shop', 9, 9, now)
    sites.followTargets([target], failingOnlyHere)
    assert.equal(sites.judge(60_000).length, 1)
    sites.followTargets([healthy], [])
    return sites.judge(65_000).map(({ site }) => site)
  })
  assert.deepEqual(listed, [[], [], ['shop']])
})

test('previews and earlier versions do not count for a site', () => {
  const hosts = [
    'shop.cdn.example',
    'shop.example:8080',
    'a--shop.ipfs.cdn.example',
    'a--shop.IPFS.cdn.example.:80',
  ]
  assert.deepEqual(
    hosts.map(host => isForVisitors(host, 'cdn.example')),
    [true, true, false, false],
  )
})

interface Visit {
  readonly status: number
  readonly failedStatus?: number
  readonly method?: string
  readonly host?: string
  readonly target?: string
  readonly client?: string
  readonly cookie?: string
  readonly agent?: string
  readonly location?: string
}

/**
 * Counts the visits of each second, and judges every five. Returns the seconds at which the state first showed a
 * failure and at which that first lasted, and the last cause.
 */
function watch(seconds: number, visitsAt: (second: number) => Visit[]) {
  const sites = new FailingSites()
  const seen: { shownAt?: number; lastingAt?: number; cause?: string } = {}
  let second = 0
  const counter = new TrafficCounter({
    payerOf: () => ({ site: 'shop', tenure: 'first' }),
    epoch: () => 0,
    send({ host, sums, details }) {
      sites.add('shop', sums.requests, sums.failures, 1000 * second)
      sites.addDetails('shop', host, details!, 1000 * second)
    },
  })
  for (; second <= seconds; second++) {
    for (const visit of visitsAt(second)) {
      const {
        method = 'GET',
        host = 'shop.test',
        target = '/',
        client = '192.0.2.1',
        cookie,
        agent = 'curl',
        location,
      } = visit
      const response = emptyResponse(visit.status, location ? [['Location', location]] : [])
      const request = {
        method,
        target,
        fields: Object.entries({ 'user-agent': agent, ...(cookie && { cookie }) }),
      }
      const trace = { ...emptyTrace(), failedStatus: visit.failedStatus }
      counter.count(host, response, 0, client, target.split('?')[0]!, request, trace)
    }
    counter.report()
    const [failure] = second % 5 === 0 ? sites.judge(1000 * second) : []
    if (failure === undefined) continue
    seen.shownAt ??= second
    if (failure.isLasting) seen.lastingAt ??= second
    seen.cause = failure.cause
  }
  return seen
}

const working: Visit = { status: 200 }
const missing: Visit = { status: 404 }
const files = Array.from({ length: 20 }, (): Visit => ({ status: 200, target: '/style.css' }))

for (const [visits, cause] of [
  [[{ status: 200, failedStatus: 502 }, ...files], /start page that breaks off/],
  [[{ status: 200, failedStatus: 504, target: '/cart' }], /breaks off or stalls/],
  [
    [{ status: 302 }, { status: 302, failedStatus: 508, target: '/en' }],
    /start page that redirects in a loop/,
  ],
  [[missing, ...files], /404 for its start page/],
  [[{ status: 500, target: '/cart' }], /server errors/],
] as const)
  test(`a site that ${cause.source} is shown at once, and lasts after 40 s`, () => {
    const seen = watch(60, second => (second <= 10 ? [working] : [...visits]))
    assert.ok(seen.shownAt! <= 20)
    assert.equal(seen.lastingAt, 55)
    assert.match(seen.cause!, cause)
  })

test('restarts of 20 s are shown, but do not last, even with few visitors between them', () => {
  for (const between of [
    (): Visit[] => [working],
    (second: number) => (second % 120 === 70 ? [working] : []),
  ]) {
    const seen = watch(600, second => (second % 120 < 20 ? [{ status: 502 }] : between(second)))
    assert.deepEqual([seen.shownAt, seen.lastingAt], [5, undefined])
  }
})

test('a smoke test that fails does not count as a good answer', () => {
  const tests = Array.from({ length: 10 }, (): Visit => ({ status: 500, agent: 'inxt-smoke-test' }))
  assert.equal(watch(60, () => [{ status: 500 }, ...tests]).lastingAt, 40)
})

test('a 404 is no failure unless anonymous visitors got the same start page before', () => {
  const harmless: [before: Visit, after: Visit][] = [
    [missing, missing],
    [{ status: 301, location: 'https://shop.test/' }, missing],
    [{ status: 101 }, missing],
    [{ ...working, cookie: 'user=1' }, missing],
    [{ ...working, method: 'OPTIONS' }, missing],
    [{ ...working, target: '/?page=1' }, missing],
    [working, { ...missing, host: 'api.shop.test' }],
    [working, { ...missing, target: '/?p=999' }],
    [working, { ...missing, target: '/wp-login.php' }],
    [working, { ...missing, method: 'HEAD' }],
    [working, { ...missing, cookie: 'tenant=gone' }],
  ]
  for (const [before, after] of harmless)
    assert.deepEqual(
      watch(60, second => [second < 5 ? before : after]),
      {},
      JSON.stringify([before, after]),
    )
  const moved = watch(60, second => [second < 5 ? { status: 302, location: '/en/' } : missing])
  assert.match(moved.cause!, /404 for its start page/)
})

test('429 for most visitors is a failure, and 429 for a scraper is none', () => {
  const visitor = (second: number, status: number): Visit => ({ status, client: `192.0.2.${second % 50}` })
  const limited = watch(60, second => [visitor(second, second % 5 < 3 ? 429 : 200)])
  assert.deepEqual([limited.lastingAt, limited.cause], [40, 'refuses most visitors with 429'])
  const scraper = Array.from({ length: 100 }, (): Visit => ({ status: 429, client: '198.51.100.7' }))
  assert.deepEqual(
    watch(120, () => scraper),
    {},
  )
  assert.deepEqual(
    watch(120, second => [...scraper, visitor(second, 200)]),
    {},
  )
  const rarely = watch(120, second => [visitor(second, 200), visitor(second, 200), visitor(second, 429)])
  assert.deepEqual(rarely, {})
})
