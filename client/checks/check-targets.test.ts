import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testTarget } from '../../services/health/api/testing-targets.ts'
import type { EdgeReport } from '../edges/status.ts'
import { ok } from './check-result.ts'
import { targetResults, unreadFailures } from './check-targets.ts'
import { verdictOf } from './verdict.ts'

const spared = Array.from({ length: 30 }, (_, i) => testTarget(`site${i}`, { affectsVisitors: false }))

test('only a failure that reaches visitors fails the verdict, however many others there are', () => {
  const others = [...spared, testTarget('a', { state: 'not-checked' }), testTarget('b', { state: 'healthy' })]
  assert.equal(verdictOf([ok('page', ''), ...targetResults(others, true)]).readers.state, 'ok')
  const results = targetResults([...others, testTarget('shop')], true)
  assert.match(
    verdictOf(results).readers.what,
    /^the origin \S+ of shop is failing: the connection was refused/,
  )
  assert.deepEqual(
    results.slice(20).map(({ what }) => what),
    ['11 more targets are failing', '1 more target is not checked', '1 more target is healthy'],
  )
})

test('the check of a site shows its healthy targets with their last changes', () => {
  const changes = [
    { at: 120_000, state: 'healthy', reason: '' },
    { at: 60_000, state: 'failing', reason: 'status 502\nforged' },
  ] as const
  const [result] = targetResults([testTarget('shop', { state: 'healthy', since: 120_000, changes })], false)
  assert.deepEqual(result, {
    name: 'origin',
    state: 'ok',
    what: 'the origin http://203.0.113.20 of shop is healthy (since 1970-01-01 00:02:00 UTC)',
    hint: 'From 1970-01-01 00:01:00 UTC, it was failing: status 502\\nforged',
  })
})

test('a failure at one edge is not dated with the time at which the origin became healthy', () => {
  const reason = 'it fails only at the edge 192.0.2.2, where its port is closed'
  const [result] = targetResults(
    [testTarget('shop', { state: 'healthy', failingEdge: '192.0.2.2', reason })],
    true,
  )
  assert.match(result!.what, /of shop fails only at the edge 192.0.2.2, where its port is closed$/)
})

test('a caller that cannot sign is warned while any origin fails', () => {
  const statesWith = (kind: string) =>
    unreadFailures([{ status: { problems: [{ kind }] } } as unknown as EdgeReport]).map(({ state }) => state)
  assert.deepEqual([statesWith('origin'), statesWith('space')], [['warning'], []])
})
