import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestClock } from '../testing-clock.ts'
import { createResultCheck } from './compare-responses.ts'

test('only a lasting difference of a pure response counts', async () => {
  const clock = new TestClock()
  let sent = 0
  let runs = 0
  const here: Readonly<Record<string, (client: string) => string | undefined>> = {
    random: () => `${++runs}`,
    visitor: client => client,
    store: () => `${++sent}`,
    large: () => undefined,
  }
  let isNew = true
  const there: Readonly<Record<string, (edge: string) => string | undefined>> = {
    wrong: edge => (edge === 'other' ? 'forged' : 'same'),
    process: edge => `chosen by ${edge}`,
    late: () => {
      const answer = isNew ? 'old' : 'same'
      isNew = false
      return answer
    },
    dead: () => undefined,
  }
  const found: string[] = []
  const check = createResultCheck({
    clock,
    isSampled: () => true,
    otherEdges: () => ['other', 'witness'],
    runHere: async (_, path, client) => (here[path] ?? (() => 'same'))(client),
    runThere: async (edge, _, path) => (there[path] ?? (() => 'same'))(edge),
    sentBy: () => sent,
    onDifference: (edge, label, path) => found.push(`${edge} ${label} ${path}`),
    onBug: error => assert.fail(String(error)),
  })
  const request = { method: 'GET', fields: [] }
  for (const path of ['same', 'random', 'visitor', 'store', 'large', 'late', 'dead', 'process', 'wrong']) {
    check.begin('mysite', { ...request, path })!()
    assert.equal(check.begin('mysite', { ...request, path }), undefined, 'one at a time')
    await clock.pass(70_000, 500)
  }
  assert.deepEqual(found, ['other mysite wrong'])
  const done = check.begin('mysite', { ...request, path: 'wrong' })!
  sent++
  done()
  await clock.pass(70_000, 500)
  assert.equal(found.length, 1, 'the function used its store')
  assert.equal(check.begin('mysite', { ...request, path: '', method: 'POST' }), undefined)
  assert.equal(check.begin('mysite', { ...request, path: '', fields: [['Cookie', 'a=b']] }), undefined)
})
