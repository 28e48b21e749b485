import assert from 'node:assert/strict'
import { test } from 'node:test'
import { seededRandom } from '../../base/random.ts'
import { readRules } from '../../edge/sites/rule-files.ts'
import type { PathCheck } from '../../overlay/health/failing-paths.ts'
import { type OriginEvent, RealAnswers } from '../../overlay/health/real-answers.ts'
import { OwnChecks } from './own-checks.ts'
import { SiteChecks } from './site-checks.ts'

const shop = { label: 'shop', host: 'shop.inxt' }
const api = 'https://api.example.org'
const redirects = `/api/* ${api}/:splat 200\n/find/:kind.json q=:q https://search.example.org/:kind/:q 200`
const textOf = ({ kind, host, target }: PathCheck): string => `${kind} ${host}${target}`

function open(origins = {}) {
  const files = {
    _redirects: Buffer.from(redirects),
    '_proxy.json': Buffer.from(JSON.stringify({ origins })),
  }
  const { rules, errors } = readRules(files)
  assert.deepEqual(errors, [])
  const clock = { now: 0 }
  const answers = new RealAnswers(() => clock.now)
  const requested: string[] = []
  const checks = new OwnChecks({
    answers,
    hostsOf: () => ['shop.example', shop.host],
    load: async (label, host) => new SiteChecks(label, host, rules, ['/status']),
    async request(check) {
      requested.push(textOf(check))
      return 'fails'
    },
    random: seededRandom(1),
  })
  const add = (event: OriginEvent, origin = api): void => answers.addOriginEvent(shop.label, origin, event)
  return { checks, clock, requested, add }
}

test('a round has the start page, the named paths, and the origins that visitors have needed', async () => {
  const { checks, add } = open()
  const round = async (host: string) => (await checks.choose({ ...shop, host })).map(textOf)
  assert.deepEqual(await round('token.shop.example'), ['page shop.example/', 'page shop.example/status'])
  add('asked')
  add('unreachable', 'https://search.example.org')
  assert.deepEqual(await round(shop.host), [
    'origin shop.inxt/api/*',
    'origin shop.inxt/find/:kind.json?q=q',
    'page shop.inxt/',
    'page shop.inxt/status',
  ])
})

test("a visitor's URL is never requested, even if another edge asks for it", async () => {
  const { checks, requested } = open()
  const rows: [Partial<PathCheck>, string[]][] = [
    [{ target: '/api/d/Zr4mW8bNq2LxT5v' }, []],
    [{ target: '/?action=delete' }, []],
    [{ target: '/status?id=7' }, []],
    [{ host: 'token.shop.example' }, []],
    [{ kind: 'origin', target: '/other' }, []],
    [{ kind: 'origin', target: '/api/%zz' }, []],
    [{ kind: 'origin', target: '/api/d/Zr4mW8bNq2LxT5v?a=1' }, []],
    [{ kind: 'origin', target: '/api/*' }, ['origin shop.inxt/api/*']],
    [{ target: '/status' }, ['page shop.inxt/status']],
  ]
  for (const [asked, expected] of rows) {
    const outcome = await checks.outcomeOf({ ...shop, kind: 'page', target: '/', ...asked })
    assert.deepEqual([requested.splice(0), outcome], [expected, expected[0] && 'fails'], asked.target)
  }
})

const ofApi: PathCheck = { ...shop, kind: 'origin', target: '/api/*' }

test('an origin that answers visitors needs no check', async () => {
  const { checks, requested, add } = open()
  add('answered')
  assert.deepEqual([await checks.outcomeOf(ofApi), requested], ['works', []])
})

test('with `check: none`, only connections for visitors count, and a verdict ends by itself', async () => {
  const { checks, clock, requested, add } = open({ [api]: { check: 'none' } })
  add('asked')
  assert.deepEqual(await checks.choose(shop), [ofApi])
  const outcomes = [await checks.outcomeOf({ ...shop, kind: 'page', target: '/' })]
  const after = async (ms: number): Promise<void> => {
    clock.now += ms
    outcomes.push(await checks.outcomeOf(ofApi))
  }
  await after(0)
  add('unreachable')
  for (const ms of [0, 10_000, 120_000]) await after(ms)
  add('answered')
  await after(0)
  assert.deepEqual(outcomes, [undefined, undefined, 'fails', 'unclear', undefined, 'works'])
  assert.deepEqual(requested, [])
})
