import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import type { RequestSummary } from '../../services/request-log/api.ts'
import { mergeRequests } from './read-requests.ts'
import { suggestRule } from './suggest-rule.ts'

const line = { client: '', method: 'GET', url: '', status: 200, cache: 'hit', ms: 1, bytes: 1 }

function answerWith(times: number[], more: Partial<RequestSummary>) {
  const top = { clients: [{ value: '192.0.2.7', count: times.length }], agents: [], paths: [] }
  const summary = { isOn: true, isSampled: false, total: times.length, top, ...more }
  return { last: 0, dropped: 0, requests: times.map(at => ({ ...line, at })), summary }
}

test('the answers of edges are added up, and every gap is named', () => {
  const failed = { address: 'e', answer: new Fault('net/unreachable', 'no connection') }
  const answers = [
    { address: 'a', answer: answerWith([1, 3], { isSampled: true }) },
    { address: 'b', answer: answerWith([2], { beginsAt: 0 }) },
    { address: 'c', answer: answerWith([], { isOn: false }) },
    failed,
  ]
  const { total, requests, top, notes } = mergeRequests('shop', answers, { limit: 2 })
  assert.deepEqual([total, requests.map(({ edge, at }) => edge + at)], [3, ['b2', 'a3']])
  const command = 'inxt rule add shop block --address 192.0.2.7 --expires 1d'
  assert.deepEqual(top.clients, [{ value: '192.0.2.7', count: 3, command }])
  assert.match(notes.join('\n'), /sampled.*\n.* b .*1970.*\nc stores no.*\n.* e .*no connection$/)
  assert.throws(() => mergeRequests('shop', [failed], { limit: 2 }), failed.answer)
})

test('a log that is older than the site is complete', () => {
  const answers = [1000, 3000].map(beginsAt => ({
    address: `${beginsAt}`,
    answer: answerWith([], { beginsAt }),
  }))
  assert.match(mergeRequests('shop', answers, { limit: 1 }, 2000).notes.join('\n'), /^The log at 3000 .*$/)
})

test('edges and smoke tests are listed without a suggested rule', () => {
  const ranking = (...values: string[]) => values.map(value => ({ value, count: 1 }))
  const clients = ranking('203.0.113.1', '203.0.113.10')
  const agents = ranking('inxt-smoke-test', 'Greedy/1.0')
  const answer = answerWith([], { top: { clients, agents, paths: [] } })
  const { top } = mergeRequests('shop', [{ address: '203.0.113.1', answer }], { limit: 1 })
  for (const entries of [top.clients, top.agents])
    assert.deepEqual(
      entries.map(({ command }) => command !== undefined),
      [false, true],
    )
})

test('a search for slow requests or server errors suggests no rule against their visitors', () => {
  const answers = [{ address: 'a', answer: answerWith([1], {}) }]
  const suggests = [{ slowerThanMs: 500 }, { status: '5xx' }, { status: '404' }].map(
    terms => mergeRequests('shop', answers, { ...terms, limit: 1 }).top.clients[0]!.command !== undefined,
  )
  assert.deepEqual(suggests, [false, false, true])
})

test('a suggested command passes on what a visitor sent as one word, or is left out', () => {
  const agent = 'Bot $(echo a) `echo b`; echo $HOME * !! #'
  const command = suggestRule('shop', 'agents', agent)
  const words = execFileSync('sh', ['-c', `printf '%s\\n' ${command}`], { encoding: 'utf8' }).split('\n')
  assert.deepEqual(words.slice(4, 8), ['block', '--user-agent', agent, '--expires'])
  assert.match(suggestRule('shop', 'agents', 'Mozilla/5.0')!, / limit /)
  for (const value of ['', "a'b", 'a\\', 'a\nb', '\x1b[2J', '--help', 'cut…'])
    assert.equal(suggestRule('shop', 'agents', value), undefined, value)
  for (const value of ['/*', '/:any', 'a', '/%zz'])
    assert.equal(suggestRule('shop', 'paths', value), undefined)
  assert.equal(suggestRule('shop', 'clients', '0.0.0.0/0'), undefined)
})
