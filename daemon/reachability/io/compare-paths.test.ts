import assert from 'node:assert/strict'
import { test } from 'node:test'
import { outcomeIn } from './compare-paths.ts'

test('an edge of release 0.5.0 is a prober only for the start page below the suffix', () => {
  const rows: [Parameters<typeof outcomeIn>[0], ofThatPage: string, ofAnother: string][] = [
    [undefined, 'unclear', 'unclear'],
    [{ works: true }, 'works', 'unclear'],
    [{ works: false }, 'fails', 'unclear'],
    [{ works: false, outcome: 'unavailable' }, 'unavailable', 'unavailable'],
  ]
  for (const [answer, ...expected] of rows)
    assert.deepEqual([outcomeIn(answer, true), outcomeIn(answer, false)], expected)
})
