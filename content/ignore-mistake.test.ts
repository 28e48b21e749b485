import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import createIgnoreList from 'ignore'
import { ignoreMistake, withoutTrailingSpace } from './ignore-mistake.ts'

test('sound patterns pass', () => {
  for (const pattern of [
    '',
    '  # why',
    '/drafts/ ',
    '!*.txt',
    '**/*.map',
    'my notes.txt',
    'a,b.txt',
    'a \\#2',
    '\\!a',
  ])
    assert.equal(ignoreMistake(pattern), undefined, pattern)
})

test('after any slip, a pattern leaves its file out or is named', async () => {
  const before = fc.constantFrom('', '', '/', './', '.\\', ' ', '\t', '\u00a0', '\u200b', '"', '“', '// ')
  const middle = fc.constantFrom('/a.txt', '/*.txt', '/', '\\a.txt', '\\*.txt', '\\', '/*.{txt,md}')
  const after = fc.constantFrom('', '', ' ', '\t', '\u00a0', ',', ';', ' # why', ' // why', ', *.md', ' *.md')
  const property = fc.property(before, middle, after, (a, b, c) => {
    const pattern = `${a}drafts${b}${c}`
    assert.ok(
      ignoreMistake(pattern) ?? createIgnoreList().add(withoutTrailingSpace(pattern)).ignores('drafts/a.txt'),
    )
  })
  await fc.assert(property, { seed: 1, numRuns: 1000 })
})
