import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { choosePages, pagesOfSites, readVisits } from './choose-pages.ts'
import { type PageAnswer, requestPage } from './request-page.ts'
import { comparePages, type SmokeTarget, visitPages, withSmokeTest } from './smoke-test.ts'

type Answer = number | null | PageAnswer
const host = 'shop.inxt'

/** Each page gives its answers in turn, and then repeats the last one. */
function siteWith(answers: Record<string, Answer[]>): SmokeTarget {
  let now = 0
  return {
    edges: [{ address: '192.0.2.1', httpPort: 80 }],
    pages: Object.keys(answers).map(path => ({ host, path })),
    async visit(_, { path }) {
      const waiting = answers[path]!
      const answer = waiting.length > 1 ? waiting.shift()! : waiting[0]!
      return typeof answer === 'object' && answer !== null ? answer : { status: answer, about: '' }
    },
    clock: {
      now: () => now,
      after(delayMs, action) {
        now += delayMs
        action()
        return () => {}
      },
    },
  }
}

const pathsOf = (pages: readonly { path: string }[]): string[] => pages.map(({ path }) => path)

test('only a page that worked and now fails every time is broken', async () => {
  const target = siteWith({
    '/broken': [200, 200, 500],
    '/hangs': [200, 200, { status: null, about: '', isLate: true }],
    '/was-missing': [404, 404, 500],
    '/failed-before': [500],
    '/flaky-before': [200, 500],
    '/flaky-after': [200, 200, 502, 502, 502, 200],
    '/blocked': [200, 200, 403],
    '/password': [200, 200, 401],
    '/maintenance': [200, 200, { status: 503, about: '', isMaintenance: true }],
    '/removed': [200, 200, 404],
    '/edge-died': [200, 200, null],
    '/limited': [200, 200, 429],
    '/broken-then-limited': [200, 200, 500, 429],
  })
  const { broken, missing, untested } = await comparePages(target, await visitPages(target))
  assert.deepEqual(pathsOf(broken), ['/broken', '/hangs', '/was-missing', '/broken-then-limited'])
  assert.deepEqual(pathsOf(missing), ['/removed'])
  assert.deepEqual(pathsOf(untested), ['/edge-died', '/limited'])
})

test('the error says what has become of the change and of the site', async () => {
  const attempt = (afterUndo: number, failure?: Fault, afterRedo = afterUndo) =>
    withSmokeTest(
      siteWith({ '/': [200, 200, ...Array(4).fill(500), ...Array(4).fill(afterUndo), afterRedo] }),
      {
        what: 'the version',
        change: async () => 'made',
        undo: async () => failure && Promise.reject(failure),
        redo: async () => 'made again',
        undoCommand: 'inxt rollback shop',
      },
    )
  await assert.rejects(attempt(200), {
    code: 'publish/broken',
    message: 'the version breaks a page that worked before:\nshop.inxt/ answers 500',
    meaning: 'The version was undone. The live site works.',
  })
  await assert.rejects(attempt(502), {
    message: 'a page that worked before has failed:\nshop.inxt/ answers 500',
    meaning:
      /^Without the version, shop\.inxt\/ answers 502\. So it was put back\. The live site is broken now/,
  })
  assert.equal(await attempt(502, undefined, 200), 'made again')
  await assert.rejects(attempt(500, new Fault('rule/weakens', 'it has a password')), {
    meaning: 'The version stays, because it has a password.',
  })
  await assert.rejects(attempt(500, new Fault('chain/unreachable', 'no endpoint answers')), {
    meaning: /could not be undone: no endpoint answers\. The live site is broken now/,
    hint: /inxt rollback shop/,
  })
  await assert.rejects(attempt(200, new Fault('publish/conflict', 'shop has changed', { hint: 'Ask.' })), {
    meaning: /was not undone, because somebody has changed the site/,
    hint: 'Ask.',
  })
})

test('a visit has no credentials, bypasses caches, and follows redirects only to its own pages', async () => {
  const targets: Record<string, string> = { '/a': '/', '/': '/heating/off', '/c': 'https://example.org/' }
  const seen: string[] = []
  await using server = createServer(({ method, url, headers }, response) => {
    seen.push([method, url, headers['user-agent'], headers['if-match'], headers.cookie].join(' ').trim())
    response.writeHead(302, { location: targets[url!]! }).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const edges = [{ address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }]
  await visitPages({ edges, pages: ['/a', '/c'].map(path => ({ host, path })) })
  assert.deepEqual(
    [...new Set(seen)].sort(),
    ['/', '/a', '/c'].map(path => `GET ${path} inxt-smoke-test *`),
  )
})

test('pages precede assets, and named paths replace both', () => {
  const paths = ['/app.js', ...Array.from({ length: 20 }, (_, i) => `/${i}`)]
  const visited = paths.map(path => ({ host: 'shop.example', path, requests: 5, hasSeveralVisitors: true }))
  const chosen = choosePages({ host, named: [], visited, seen: [] }).map(page => page.host + page.path)
  assert.deepEqual(chosen.slice(0, 3), ['shop.inxt/', 'shop.example/', 'shop.example/0'])
  assert.equal(chosen.length, 10)
  assert.deepEqual(choosePages({ host, named: ['/up'], visited, seen: [] }), [
    { host: 'shop.example', path: '/up' },
  ])
})

test('status 412 for the condition does not hide a broken page', async () => {
  let status = 200
  await using server = createServer(({ headers }, response) =>
    response.writeHead(headers['if-match'] ? 412 : status).end(),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const edges = [{ address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }]
  const target = { edges, pages: [{ host, path: '/' }], clock: siteWith({}).clock! }
  const before = await visitPages(target)
  status = 500
  assert.deepEqual(pathsOf((await comparePages(target, before)).broken), ['/'])
})

test('a page that redirects to itself is broken', async () => {
  await using server = createServer((_, response) => response.writeHead(302, { location: '/' }).end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const edge = { address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }
  const loop = await requestPage(edge, host, '/', '', { followsTo: [] })
  const steps = { what: 'the origin', change: async () => {}, undo: async () => {}, redo: async () => {} }
  await assert.rejects(withSmokeTest(siteWith({ '/': [200, 200, loop, loop, loop, loop, 200] }), steps), {
    message: /shop\.inxt\/ redirects in a loop/,
  })
})

test('pages that may be private are not requested', () => {
  const visited = [{ host: 'shop.example', path: '/heating/off', requests: 7, hasSeveralVisitors: true }]
  assert.deepEqual(pathsOf(pagesOfSites([{ host, named: [], visited: [], seen: visited }])), ['/', '/'])
})

test('a silent edge does not hold back what the others have counted', async t => {
  const visited = [{ host, path: '/about', requests: 7, hasSeveralVisitors: true }]
  const servers = [
    createServer((_, response) => response.end(JSON.stringify({ host, named: [], visited, seen: [] }))),
    createServer(),
  ]
  for (const server of servers) {
    t.after(() => server.close().closeAllConnections())
    await once(server.listen(0, '127.0.0.1'), 'listening')
  }
  const edges = servers.map(one => ({ address: '127.0.0.1', httpPort: (one.address() as AddressInfo).port }))
  const begunAt = performance.now()
  const visits = await readVisits({ edges, label: 'shop', suffix: 'inxt', authorization: 'INXT grant' })
  assert.deepEqual(visits.visited, visited)
  assert.ok(performance.now() - begunAt < 4900, 'it ends before the time limit of a request')
})

test('a page that fails at one edge only is still guarded', async () => {
  let status = 200
  const target: SmokeTarget = {
    ...siteWith({ '/api': [] }),
    edges: ['192.0.2.1', '192.0.2.2'].map(address => ({ address, httpPort: 80 })),
    visit: async ({ address }) => ({ status: address === '192.0.2.1' ? 502 : status, about: '' }),
  }
  const before = await visitPages(target)
  assert.deepEqual((await comparePages(target, before)).broken, [])
  status = 500
  assert.deepEqual(pathsOf((await comparePages(target, before)).broken), ['/api'])
})

test('a response that breaks off is a broken page', async () => {
  let isWhole = true
  await using server = createServer((_, response) =>
    response.write('<html>', () => (isWhole ? response.end() : response.socket!.end())),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const edges = [{ address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }]
  const target = { edges, pages: [{ host, path: '/' }], clock: siteWith({}).clock! }
  const before = await visitPages(target)
  isWhole = false
  const { broken } = await comparePages(target, before)
  assert.match(`${broken[0]?.about}`, /broke off/)
})
