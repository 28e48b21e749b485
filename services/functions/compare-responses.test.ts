import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestClock } from '../testing-clock.ts'
import { createResultCheck, isComparable } from './compare-responses.ts'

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
    otherEdges: () => ['other', 'witness'],
    runHere: async (_, path, client) => (here[path] ?? (() => 'same'))(client),
    runThere: async (edge, _, path) => (there[path] ?? (() => 'same'))(edge),
    sentBy: () => sent,
    onDifference: (edge, label, path) => found.push(`${edge} ${label} ${path}`),
    onBug: error => assert.fail(String(error)),
  })
  const request = { method: 'GET', fields: [] }
  for (const path of ['same', 'random', 'visitor', 'store', 'large', 'late', 'dead', 'process', 'wrong']) {
    check({ label: 'mysite', path, sent })
    check({ label: 'dropped-while-busy', path: 'wrong', sent })
    await clock.pass(70_000, 500)
  }
  assert.deepEqual(found, ['other mysite wrong'])
  check({ label: 'mysite', path: 'wrong', sent: sent++ })
  await clock.pass(70_000, 500)
  assert.equal(found.length, 1, 'the function used its store')
  assert(isComparable(request))
  assert(!isComparable({ ...request, method: 'POST' }))
  assert(!isComparable({ ...request, fields: [['Cookie', 'a=b']] }))
})
