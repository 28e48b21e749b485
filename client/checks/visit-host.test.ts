import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { FaultCode } from '../../base/fault.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { answerOf } from '../smoke-test/request-page.ts'
import { checkPages } from './visit-host.ts'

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

test('an edge of release 0.8.0 reports lost files in the text of its page', () => {
  const body = Buffer.from('<dd>the cause</dd><dd>No reachable provider has this content.</dd>')
  assert.equal(answerOf({ failure: 'server-error', status: 502, headers: {}, body }).lacksFiles, true)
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
