import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withSubjects } from './version-notes.ts'

test('only the notes of a team get the subject of a commit, and a typed message wins', () => {
  const versions = [
    { root: 'a', subject: 'Begin' },
    { root: 'b', subject: 'Mend', message: 'Typed' },
  ]
  const typed = { root: 'b', message: 'Typed' }
  assert.deepEqual(withSubjects(versions, true), [{ root: 'a', message: 'Begin' }, typed])
  assert.deepEqual(withSubjects(versions, false), [{ root: 'a' }, typed])
})
