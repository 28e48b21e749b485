import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { FileChange } from '../../../client/publish/compare-versions.ts'
import { changeLines } from './change-lines.ts'

const file = (path: string, change: FileChange['change']): FileChange => ({
  path,
  change,
  bytes: 0,
  bytesBefore: 0,
})

test('encrypted files are one line, and the own files of a folder _private keep theirs', () => {
  const own = [file('_private/notes.txt', 'removed'), file('old.html', 'removed')]
  const lines = ['- _private/notes.txt', '- old.html']
  assert.deepEqual(changeLines(own), lines)
  const code = [
    file(`_private/23/${'6a'.repeat(15)}`, 'added'),
    file(`_private/f0/${'b4'.repeat(15)}`, 'removed'),
  ]
  assert.deepEqual(changeLines([...code, file('_private/index', 'changed'), ...own]), [
    '~ functions or protected files (encrypted)',
    ...lines,
  ])
  assert.deepEqual(changeLines([code[0]!, file('_private/index', 'added')]), [
    '+ functions or protected files (encrypted)',
  ])
})

test('the generated file of functions is called server code', () => {
  assert.deepEqual(changeLines([file('_functions.json', 'changed')]), ['~ server code'])
})
