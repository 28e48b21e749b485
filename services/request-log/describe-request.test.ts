import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyResponse } from '../../edge/semantics/message.ts'
import { internalOrigin } from '../../edge/sites/redirects.ts'
import { describeRequest } from './describe-request.ts'
import { endedRequest } from './testing-requests.ts'

test('neither the URL nor a reason that quotes it has credentials', () => {
  const rows = [
    ['/a?inxt-preview=secret', '/a'],
    ['/a;jsessionid=secret', '/a'],
    ['/a#secret', '/a'],
    ['/@scope/a?to=b@secret', '/@scope/a'],
    ['http://ann:secret@shop.inxt/a', '/a'],
    ['http://shop.inxt?to=b@secret', ''],
  ] as const
  for (const [target, path] of rows) {
    const ended = endedRequest({ target })
    ended.trace.failure = `${target} is wrong; try again`
    const line = describeRequest(ended, 0, 0)
    assert.equal(line.url, `http://shop.inxt${path}`)
    assert.match(line.reason!, / is wrong; try again$/)
    assert.doesNotMatch(JSON.stringify(line), /secret/)
  }
})

test('a line has the cache result and both times, and is bounded', () => {
  const response = emptyResponse(200, [['Cache-Status', 'inxt; fwd=stale; fwd-status=304; stored']])
  const ended = { ...endedRequest({ target: '/'.repeat(9000), begunAt: 10 }), response, answeredAt: 15 }
  const { cache, at, ms, totalMs, url } = describeRequest(ended, 30, 1000)
  assert.deepEqual([cache, at, ms, totalMs, url.length], ['revalidated', 980, 5, 20, 301])
})

test('applications and tunnels have the names that their owner typed', () => {
  for (const typed of ['app:shop', 'tunnel:home']) {
    const ended = endedRequest({})
    ended.trace.origin = internalOrigin(typed)
    assert.equal(describeRequest(ended, 0, 0).origin, typed)
  }
})

test('a user agent is read as UTF-8 if it is valid, and else as Latin-1', () => {
  const agentOf = (bytes: Buffer) => {
    const ended = endedRequest({})
    const request = { ...ended.request, fields: [['User-Agent', bytes.toString('latin1')] as const] }
    return describeRequest({ ...ended, request }, 0, 0).agent!
  }
  assert.equal(agentOf(Buffer.from('Ünï 日本')), 'Ünï 日本')
  assert.equal(agentOf(Buffer.from('Ünï', 'latin1')), 'Ünï')
  assert.ok(agentOf(Buffer.from(`a${'😀'.repeat(200)}`)).isWellFormed())
})
