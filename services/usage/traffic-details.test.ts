import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Work } from '../../base/work-in-steps.ts'
import { emptyResponse, emptyTrace, type Field, type RequestTrace } from '../../edge/semantics/message.ts'
import type { Usage } from './api/usage.ts'
import { TrafficCounter } from './traffic-counter.ts'
import { TrafficDetails } from './traffic-details.ts'

function counting() {
  const clock = { now: Date.UTC(2026, 0, 1, 13, 30) }
  let sums: Record<string, number> = {}
  let collect: () => Work<void>
  const usage = {
    add({ unit, amount }: Usage) {
      if (amount > 0) sums[unit] = (sums[unit] ?? 0) + amount
    },
    onCollectInSteps: (report: () => Work<void>) => void (collect = report),
  }
  const details = new TrafficDetails(
    usage,
    () => clock.now,
    (site, host) => host === `www.${site}`,
  )
  const counter = new TrafficCounter({
    payerOf: site => ({ site, tenure: site }),
    epoch: () => 0,
    send: report => details.add(report.site, report.details!, report.host),
  })
  return {
    clock,
    visit(path: string, times: number, status = 200, cacheStatus = 'INXT; hit', site = 'mysite') {
      for (let i = 0; i < times; i++)
        counter.count(site, emptyResponse(status, [['Cache-Status', cacheStatus]]), 0, '192.0.2.1', path)
      counter.report()
    },
    send(line: string, client: string, status = 200, fields: Field[] = [], rule?: string) {
      const trace = { ...emptyTrace(), rule }
      const [method, target] = line.split(' ') as [string, string]
      const response = emptyResponse(status, [])
      for (let i = 0; i < 2; i++)
        counter.count('mysite', response, 0, client, target.split('?')[0]!, { method, target, fields }, trace)
      counter.report()
    },
    answer(path: string, bytes: number, trace: Partial<RequestTrace> = {}, status = 200) {
      const all = { ...emptyTrace(), ...trace }
      counter.count('mysite', emptyResponse(status, []), bytes, '192.0.2.1', path, undefined, all)
      counter.report()
    },
    refer(host: string) {
      const fields: Field[] = [
        ['User-Agent', 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0'],
        ['Referer', `https://${host}/`],
      ]
      const page = emptyResponse(200, [['Content-Type', 'text/html']])
      counter.count('mysite', page, 0, '192.0.2.1', '/', { method: 'GET', target: '/', fields })
      counter.report()
    },
    collected(betweenSteps = (): void => {}) {
      sums = {}
      for (const _ of collect()) betweenSteps()
      return sums
    },
  }
}

test('counts by hour, status, cache result and path, and names no path of a single request', () => {
  const { visit, collected, clock } = counting()
  visit('/', 3)
  visit('/reset/token', 1)
  visit('/gone', 2, 404)
  visit('/shop', 2, 200, 'origin; hit, inxt; fwd=uri-miss')
  assert.deepEqual(collected(), {
    'status 200': 6,
    'status 404': 2,
    'hour 13': 8,
    'hour-errors 13': 2,
    'hour-wait 13:00 all': 8,
    'result file': 6,
    'result miss': 2,
    'path /': 3,
    'path /shop': 2,
    'missing /gone': 2,
  })
  visit('/', 1)
  assert.equal(collected()['path /'], 1)
  clock.now += 86_400_000
  assert.deepEqual(collected(), {})
  visit('/reset/token', 1)
  assert.equal(collected()['path /reset/token'], undefined, 'each day begins anew')
})

test('names a large or slow response at once, a failing path at its second error, and the parts of a wait', () => {
  const { answer, collected } = counting()
  answer('/film', 5_000_000)
  answer('/reset/token', 20_000, { waitedMs: 512 }, 500)
  answer('/report', 9, { waitedMs: 1024, origin: 'shield:192.0.2.9', originMs: 1000, remoteMs: 800 })
  for (const _ of [1, 2]) answer('/boom', 0, {}, 502)
  assert.deepEqual(
    Object.fromEntries(
      Object.entries(collected()).filter(([unit]) => /^(sent|slow|failed|hour-wait) /.test(unit)),
    ),
    {
      'sent /film': 5_000_000,
      'slow /report': 1024,
      'failed /boom': 2,
      'hour-wait 13:00 all': 5,
      'hour-wait 13:00 36': 1,
      'hour-wait 13:00 40': 1,
      'hour-wait 13:00 origin': 1,
      'hour-wait 13:00 origin-ms': 824,
      'hour-wait 13:00 edges': 1,
      'hour-wait 13:00 edges-ms': 200,
    },
  )
})

test('many large and slow paths add few rows, and do not hide a larger one', () => {
  const { answer, collected } = counting()
  for (let i = 0; i < 5000; i++) answer(`/${i}`, 2 ** 20, { waitedMs: 1000 })
  answer('/film', 2 ** 30)
  const units = Object.keys(collected()).filter(unit => /^(sent|slow) /.test(unit))
  assert.deepEqual([units.length, units.includes('sent /film')], [40, true])
})

test('a page is public once three anonymous clients have got it with status 200', () => {
  const { send, collected } = counting()
  const clients = ['192.0.2.1', '192.0.2.2', '192.0.2.3']
  for (const client of clients) {
    for (const line of ['GET /a', 'POST /order', 'GET /search?q=1']) send(line, client)
    send('GET /one-client', clients[0]!)
    send('GET /link', client === clients[2] ? clients[0]! : client)
    for (const status of [204, 302, 304, 500]) send('GET /other-status', client, status)
    for (const name of ['Authorization', 'Cookie', 'Client-Cert'])
      send('GET /private', client, 200, [[name, 'x']])
    for (const agent of ['inxt-smoke-test', 'inxt-probe'])
      send('GET /own', client, 200, [['User-Agent', agent]])
    send('GET /guarded', client, 200, [], 'a rule')
    send('GET /', client, 200, [['Cookie', 'x']])
  }
  const sums = collected()
  assert.deepEqual(
    Object.entries(sums).filter(([unit]) => /^(public|seen) /.test(unit)),
    [
      ['public mysite/a', 6],
      ['seen mysite/', 6],
    ],
  )
  assert.equal(sums['path /own'], undefined)
})

test('a scan adds few rows, and does not hide a page that becomes popular after it', () => {
  const { visit, collected } = counting()
  const paths = new Set<string>()
  for (let round = 0; round < 20; round++) {
    for (let i = 0; i < 1000; i++) visit(`/scan/${round}/${i}`, 3)
    for (const unit of Object.keys(collected())) if (unit.startsWith('path ')) paths.add(unit)
  }
  assert.equal(paths.size, 20)
  visit('/news', 50)
  assert.equal(collected()['path /news'], 50)
})

test("referrers are bounded, and the site's own hosts are none", () => {
  const { refer, collected } = counting()
  const referrers = () => Object.entries(collected()).filter(([unit]) => unit.startsWith('referrer '))
  for (const host of ['www.mysite', 'www.news.example', 'news.example']) refer(host)
  assert.deepEqual(referrers(), [['referrer news.example', 2]])
  for (let i = 0; i < 5000; i++) refer(`spam${i}.example`)
  assert.equal(referrers().length, 19)
})

test('a report pauses after each site, and loses no request that arrives meanwhile, also at midnight', () => {
  const { clock, visit, collected } = counting()
  const visitAll = (): void => {
    for (const site of ['a', 'b', 'c']) visit('/', 1, 200, 'INXT; hit', site)
  }
  collected()
  clock.now += 86_400_000
  visitAll()
  let steps = 0
  const first = collected(() => ++steps === 1 && visitAll())['status 200']!
  assert.ok(steps >= 3)
  assert.equal(first + (collected()['status 200'] ?? 0), 6)
})
