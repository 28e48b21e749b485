import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AdmittedList } from '../../services/domains/api/admitted-edges.ts'
import { findingOf } from './dwindling-edges.ts'

test('an owner is warned when half of the edges are gone, or a list needs a command', () => {
  const list = {
    zone: 'a.example',
    isFile: false,
    count: 4,
    gone: [],
    hasAddresses: false,
  }
  const gone = (...causes: AdmittedList['gone'][number]['why'][]) =>
    causes.map((why, i) => ({ edge: `192.0.2.${i}`, why }))
  const rows: [Partial<AdmittedList>, RegExp][] = [
    [{}, /^$/],
    [{ gone: gone('left') }, /^$/],
    [
      { gone: gone('left', 'down') },
      /^few only 2 of the 4 .* 192\.0\.2\.0 has left, 192\.0\.2\.1 is down .*--edges/,
    ],
    [{ count: 1, gone: gone('down') }, /^none none of the edges that a\.example admits/],
    [{ isFile: true, gone: gone('moved') }, /^few .* has moved.*zone publish/],
    [{ hasAddresses: true }, /^advice .* by their addresses.*dns sign a\.example/],
  ]
  for (const [state, expected] of rows) {
    const found = findingOf({ ...list, ...state })
    assert.match(found ? `${found.level} ${found.what} ${found.hint}` : '', expected)
  }
})
