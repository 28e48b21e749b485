import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { FileChange } from '../../client/publish/compare-versions.ts'
import { privateIndexFile, privatePathOf } from '../../content/private-files.ts'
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
    file(privatePathOf(Uint8Array.of(1)), 'added'),
    file(privatePathOf(Uint8Array.of(2)), 'removed'),
  ]
  assert.deepEqual(changeLines([...code, file(privateIndexFile, 'changed'), ...own]), [
    '~ functions or protected files (encrypted)',
    ...lines,
  ])
  assert.deepEqual(changeLines([code[0]!, file(privateIndexFile, 'added')]), [
    '+ functions or protected files (encrypted)',
  ])
})
