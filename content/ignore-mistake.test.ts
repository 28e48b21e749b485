import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import ignorePackage from 'ignore'
import { ignoreMistake } from './ignore-mistake.ts'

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

test('after any slip, a pattern leaves its file out or is named', () => {
  const before = fc.constantFrom('', '', '/', './', '.\\', ' ', '\t', '\u00a0', '\u200b', '"', '“', '// ')
  const middle = fc.constantFrom('/a.txt', '/*.txt', '/', '\\a.txt', '\\*.txt', '\\', '/*.{txt,md}')
  const after = fc.constantFrom('', '', ' ', '\t', '\u00a0', ',', ';', ' # why', ' // why', ', *.md', ' *.md')
  const property = fc.property(before, middle, after, (a, b, c) => {
    const pattern = `${a}drafts${b}${c}`
    assert.ok(ignoreMistake(pattern) ?? ignorePackage.default().add(pattern).ignores('drafts/a.txt'))
  })
  fc.assert(property, { seed: 1, numRuns: 1000 })
})
