import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { FileChange } from '../../../client/publish/compare-versions.ts'
import { summarizeChanges } from '../../../client/publish/replaced-version.ts'
import { privateIndexFile, privatePathOf } from '../../../content/private-files.ts'
import { changesText, unchangedText } from './print-outcome.ts'

const file = (path: string, change: FileChange['change']) => ({ path, change, bytes: 1, bytesBefore: 1 })

test('the headline counts no internal files of functions, while the numbers of the JSON include them', () => {
  const edited = [
    file('_functions.json', 'changed'),
    file(privatePathOf(Uint8Array.of(1)), 'added'),
    file(privatePathOf(Uint8Array.of(2)), 'removed'),
    file(privateIndexFile, 'changed'),
  ]
  assert.equal(changesText(summarizeChanges(edited)), 'functions or protected files updated')
  const summary = summarizeChanges([...edited, ...['a', 'b', 'c'].map(path => file(path, 'added'))], 1)
  assert.equal(changesText(summary), '3 files added, functions or protected files updated')
  assert.deepEqual([summary.added, summary.changed, summary.removed], [4, 2, 1])
})

test("an author's own file in a folder _private is counted", () => {
  assert.equal(changesText(summarizeChanges([file('_private/a', 'added')])), '1 file added (_private/a)')
})

test('the headline says when the live version was uploaded again', () => {
  assert.match(unchangedText({ name: 'shop', uploadedBlocks: 0 }), /is live already$/)
  assert.match(unchangedText({ name: 'shop', uploadedBlocks: 2 }), /was uploaded again$/)
})
