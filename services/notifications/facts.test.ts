import assert from 'node:assert/strict'
import { test } from 'node:test'
import { problemFacts } from './facts.ts'

test('a broken route that both ends report is one fact', () => {
  const what = 'the route between 192.0.2.1 and 192.0.2.2 is broken'
  const problems = [{ kind: 'route', what, hint: '', isFailing: false, subjects: ['192.0.2.1-192.0.2.2'] }]
  const facts = problemFacts(['192.0.2.1', '192.0.2.2'].map(address => ({ address, problems })))
  assert.deepEqual(
    facts.map(fact => [fact.edge, fact.what]),
    [[undefined, what]],
  )
})
