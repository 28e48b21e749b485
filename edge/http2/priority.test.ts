import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parsePriority, priorityOfDependency } from './priority.ts'

test('missing and invalid members of a Priority field get the defaults of RFC 9218', () => {
  for (const [text, urgency, isIncremental] of [
    ['u=0, i', 0, true],
    ['i', 3, true],
    ['', 3, false],
    ['i=?1,u=7', 7, true],
    ['u=5;x=1, i=?0', 5, false],
    ['u=1, u=2', 2, false],
    ['u=8, i=1', 3, false],
    ['u=-1, menu=1, in', 3, false],
  ] as const)
    assert.deepEqual(parsePriority(text), { urgency, isIncremental }, text)
})

test('the weights of Chromium are urgencies, and other weights are ignored', () => {
  const urgencyOf = (weight: number) =>
    priorityOfDependency(Uint8Array.of(0x80, 0, 0, 0, weight - 1))?.urgency
  assert.deepEqual([256, 220, 183, 147, 110, 1].map(urgencyOf), [0, 1, 2, 3, 4, 7])
  assert.equal(priorityOfDependency(Uint8Array.of(0, 0, 0, 0, 23)), undefined)
})
