import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { brokenRouteText, Problems } from '../health/problems.ts'
import { otherProblems, problemFacts } from './facts.ts'

test('a broken route that both ends report is one fact', () => {
  const what = 'the route between 192.0.2.1 and 192.0.2.2 is broken'
  const problems = [{ kind: 'route', what, hint: '', isFailing: false, subjects: ['192.0.2.1-192.0.2.2'] }]
  const facts = problemFacts(['192.0.2.1', '192.0.2.2'].map(address => ({ address, problems })))
  assert.deepEqual(
    facts.map(fact => [fact.edge, fact.what]),
    [[undefined, what]],
  )
})

test('each broken route is one sighting, which is the same at both of its ends', () => {
  const seenBy = (address: string, ...routes: string[]) => {
    const problems = new Problems(silentLog)
    problems.setAll(
      'route',
      routes.map(subject => ({ subject, cause: brokenRouteText(subject) })),
    )
    return otherProblems(address, problems, [])
  }
  const [first, second] = ['192.0.2.1-192.0.2.2', '192.0.2.1-192.0.2.3']
  const atOthers = [...seenBy('192.0.2.2', first), ...seenBy('192.0.2.3', second)]
  assert.deepEqual(seenBy('192.0.2.1', first, second), atOthers)
  assert.match(atOthers[1]!.what, /^the route between 192.0.2.1 and 192.0.2.3 is broken: these edges talk/)
})
