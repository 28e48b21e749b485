import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { FaultCode } from '../../base/fault.ts'
import { noRouteText } from '../../base/pages/page-failure.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { answerOf, type PageAnswer } from '../smoke-test/request-page.ts'
import { verdictOf } from './verdict.ts'
import { checkPages, receivedText } from './visit-host.ts'

function hintsFor(...statuses: readonly number[]): string {
  const visits = statuses.map((status, i) => ({
    host: 'shop.cdn.test',
    edge: { address: `192.0.2.${i + 1}` } as NetworkEdge,
    page: { status, about: '', isLate: false },
  }))
  return checkPages(visits, () => true)
    .map(({ hint = '' }) => hint)
    .join('')
}

test('an edge is blamed for a page only if another one serves it', () => {
  assert.match(hintsFor(200, 502), /^Other edges serve the page.*192\.0\.2\.2/)
  for (const statuses of [[502], [502, 502], [502, 504]])
    assert.match(hintsFor(...statuses), /^(Check the origin[^.]*\. `inxt logs SITE` shows its errors\.)+$/)
})

test('lost files are not blamed on an origin', () => {
  const hintFor = (code: FaultCode): string => {
    const headers = { 'x-inxt-error': code }
    const page = answerOf({ failure: 'server-error', status: 502, headers, body: Buffer.from('any wording') })
    const visit = { host: 'shop.cdn.test', edge: { address: '192.0.2.1' } as NetworkEdge, page }
    return checkPages([visit], () => true)[0]!.hint
  }
  assert.match(hintFor('content/missing'), /^The edges lack files.*inxt rollback SITE/)
  assert.match(hintFor('function/unavailable'), /^Check the origin/)
})

test('a Worker without a public start page does not fail', () => {
  const stateFor = (text: string): string => {
    const page = answerOf({ failure: undefined, status: 404, headers: {}, body: Buffer.from(text) })
    return checkPages([visitOf('shop.cdn.test', page)], () => true)[0]!.state
  }
  assert.deepEqual([stateFor(noRouteText), stateFor('Not found')], ['ok', 'failed'])
})

const visitOf = (host: string, page: PageAnswer) => ({
  host,
  edge: { address: '192.0.2.1', httpPort: 80, httpsPort: 443, pid: 0 } as NetworkEdge,
  page,
})

test('redirects between visited start pages must end', () => {
  const states = (location: string) =>
    checkPages(
      [
        visitOf('a.test', { status: 301, about: '', location }),
        visitOf('www.a.test', { status: 301, about: '', location: 'https://a.test/' }),
      ],
      () => false,
    ).map(({ state }) => state)
  assert.deepEqual(states('https://www.a.test/'), ['failed', 'failed'])
  for (const end of ['https://b.test/', 'https://www.a.test/en', 'https://www.a.test:81/', '/', 'http://['])
    assert.deepEqual(states(end), ['ok', 'ok'])
})

test('an API and a password pass, and the tick names their status', () => {
  const visits = [404, 200, 401].map(status => visitOf(`h${status}.test`, { status, about: '' }))
  assert.ok(checkPages(visits, () => false).every(({ state }) => state === 'ok'))
  assert.equal(
    receivedText(visits),
    'the start page of h200.test, status 401 for h401.test, status 404 for h404.test',
  )
})

test("the edge's own 404 for a site without a version fails its visitors", () => {
  const headers = { 'x-inxt-error': 'content/missing' }
  const page = answerOf({ failure: undefined, status: 404, headers, body: Buffer.alloc(0) })
  const { readers } = verdictOf(checkPages([visitOf('a.test', page)], () => false))
  assert.deepEqual(readers, { state: 'failed', what: 'the site of a.test has no live version' })
})

test('a closed port is named once for all hosts', () => {
  const visits = ['a.test', 'b.test'].map(host => visitOf(host, { status: null, about: 'no answer' }))
  const [result, ...others] = checkPages(visits, () => false)
  assert.match(
    result!.what,
    /lists 192\.0\.2\.1, which does not answer at TCP port 443 for a\.test and b\.test/,
  )
  assert.match(result!.hint, /firewalls/)
  assert.deepEqual(others, [])
})
