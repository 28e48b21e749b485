import assert from 'node:assert/strict'
import { test } from 'node:test'
import { afterFailure } from './shown-answer.ts'

test('a failed repetition keeps the answer, and the first failure of another question does not', () => {
  const shown = { question: '/earnings?edge=a', answer: 7, problem: '' }
  const failed = afterFailure(shown, shown.question, 'no edge answers')
  assert.deepEqual(failed, { ...shown, problem: 'no edge answers' })
  const other = afterFailure(failed, '/earnings?edge=b', 'no edge answers')
  assert.equal(other.answer, undefined)
})
