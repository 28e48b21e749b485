import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import type { SiteRule } from '../../edge/rules/site-rule.ts'
import type { SmokeTarget } from '../smoke-test/smoke-test.ts'
import { addIfWorking, pageOfRule, removeIfWorking } from './rule-smoke-test.ts'
import { judgeSignIn } from './sign-in-test.ts'

const auth: SiteRule = { action: 'auth', url: 'https://sso.example/auth', when: { paths: ['/staff/*'] } }

const redirect: SiteRule = { action: 'redirect', to: '/' }

/** Returns the steps that were taken, the warnings and the error. */
async function attempt(
  kind: 'add' | 'remove',
  rule: SiteRule,
  statusOf: (path: string, isChanged: boolean) => number,
  failure?: Fault,
): Promise<string> {
  const told: string[] = []
  const after = (_: number, action: () => void) => {
    action()
    return () => {}
  }
  const site: SmokeTarget = {
    edges: [{ address: '192.0.2.1', httpPort: 80 }],
    pages: [
      { host: 'shop', path: '/' },
      { host: 'shop', path: '/news', isLearned: true },
    ],
    clock: { now: () => 0, after },
    visit: async (_, { path }) => ({
      status: statusOf(path, /^(change|redo)$/.test(`${told.at(-1)}`)),
      about: '',
    }),
  }
  const step = {
    rule,
    async change() {
      told.push('change')
      if (failure) throw failure
    },
    undo: async () => told.push('undo'),
    redo: async () => void told.push('redo'),
    onWarning: (text: string) => told.push(text),
  }
  await (kind === 'add' ? addIfWorking(site, step) : removeIfWorking(site, step)).catch(
    ({ code, message }: Fault) => told.push(`${code}: ${message}`),
  )
  return told.join(' ')
}

test('a rule that protects is never removed, and requests neither its own path nor a learned one', async () => {
  const maintenance: SiteRule = { action: 'maintenance' }
  for (const rule of [auth, { action: 'block', when: auth.when } as const, maintenance]) {
    const paths = new Set<string>()
    const told = await attempt('add', rule, (path, isChanged) => (paths.add(path) && isChanged ? 502 : 200))
    assert.match(told, /^change a page that worked before has failed.*The rule stays, because it protects/s)
    assert.deepEqual([...paths], ['/'])
  }
  for (const status of [302, 401, 403])
    assert.equal(await attempt('add', auth, (_, isChanged) => (isChanged ? status : 200)), 'change')
})

test('a rule is put back if the pages fail without it too', async () => {
  let hasFailed = false
  const told = await attempt('add', redirect, (_, isChanged) => ((hasFailed ||= isChanged) ? 502 : 200))
  assert.match(told, /^change undo redo 2 pages that worked before have failed.*So it was put back/s)
})

test('a change that an edge has missed is tested all the same', async () => {
  const unconfirmed = new Fault('rule/unconfirmed', 'one edge is down')
  assert.equal(
    await attempt('add', auth, () => 200, unconfirmed),
    'change rule/unconfirmed: one edge is down',
  )
  assert.match(
    await attempt('add', redirect, (_, isChanged) => (isChanged ? 502 : 200), unconfirmed),
    /^change undo/,
  )
})

test('a removal is undone if it breaks a page, but not if it only uncovers a broken one', async () => {
  const allow: SiteRule = { action: 'allow', when: { paths: ['/'] } }
  assert.match(
    await attempt('remove', allow, (_, isChanged) => (isChanged ? 502 : 200)),
    /removal of the rule stays/,
  )
  assert.match(
    await attempt('remove', redirect, (_, isChanged) => (isChanged ? 502 : 200)),
    /^change undo pub/,
  )
  assert.match(
    await attempt('remove', { action: 'block' }, (_, isChanged) => (isChanged ? 502 : 403)),
    /^change Visitors reach the site again, but shop\/ answers 502/,
  )
})

test('the page of a rule fills in its patterns', () => {
  const pageOf = (when: SiteRule['when']) =>
    Object.values(pageOfRule({ action: 'block', when }, 'shop')).join('')
  assert.equal(pageOf(undefined), 'shop/')
  assert.equal(
    pageOf({ hosts: ['*.example.com'], paths: ['/:year/bücher/*.pdf'] }),
    'www.example.com/page/b%C3%BCcher/page.pdf',
  )
})

test('a failing sign-in service stops the rule, unless only a minority of other operators fails to reach it', () => {
  const judge = (isPrivate: boolean, ...statuses: number[]) =>
    judgeSignIn(
      statuses.map((status, i) => ({
        edge: `192.0.2.${i}`,
        status,
        cause: 'its port is not allowed: see origin.ports',
      })),
      { path: '/', isPrivate },
    ).join()
  const refusal = {
    code: 'publish/broken',
    message: /\/ would answer 502 at 192\.0\.2\.1.*origin\.ports/,
  }
  assert.throws(() => judge(true, 401, 502, 401), refusal)
  assert.throws(() => judge(false, 401, 502), refusal)
  assert.match(judge(false, 401, 502, 401), refusal.message)
  assert.equal(judge(true, 401, 302), '')
  assert.match(judge(true, 200), /admits a request/)
  assert.match(judge(true, 404), /answers 404/)
  assert.match(judge(true), /No edge could test/)
})

test('any redirect to a sign-in page, and a limit, may have hidden a broken page', async () => {
  const limit = { action: 'limit' } as SiteRule
  for (const [rule, status] of [
    [auth, 303],
    [auth, 307],
    [limit, 429],
  ] as const)
    assert.match(
      await attempt('remove', rule, (_, isChanged) => (isChanged ? 502 : status)),
      /^change Visitors reach the site again/,
    )
})
