import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PastProblem } from '../../services/monitoring/api.ts'
import { timelineOf } from './timeline.ts'

const death: PastProblem = {
  key: 'edge C',
  kind: 'edge',
  what: 'C crashed',
  edge: 'C',
  seenBy: ['A', 'C'],
  beganAt: 2000,
  lastAt: 102_000,
  state: 'ended',
  times: 1,
}
const textsOf = (problems: PastProblem[], changesAt: number[] = []): string[] => {
  const changes = changesAt.map(at => ({ at, account: undefined, by: 'ada', what: `change ${at}` }))
  return timelineOf({ changes, problems }, String).map(({ what }) => what)
}

test('a problem stands between the changes of its time', () => {
  assert.deepEqual(textsOf([death], [3000, 1000]), [
    'change 3000',
    'C crashed (1 minute 40 seconds until 102000; all its sites; left out of DNS by A)',
    'change 1000',
  ])
})

test('the text claims no end and no failover that nobody saw', () => {
  const problems: PastProblem[] = [
    { ...death, seenBy: ['C'] },
    { ...death, kind: 'disk', what: 'full\x1b', seenBy: ['C'], state: 'lost' },
    { ...death, kind: 'origin', what: 'failing', state: 'open', times: 4 },
  ]
  assert.deepEqual(textsOf(problems), [
    'C crashed (1 minute 40 seconds until 102000; all its sites)',
    'full\\x1b (1 minute 40 seconds until 102000 or later; at C)',
    'failing (4 times in 1 minute 40 seconds so far; at A, C)',
  ])
})
