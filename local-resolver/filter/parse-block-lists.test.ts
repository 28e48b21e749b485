import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runToEnd } from '../../base/work-in-steps.ts'
import { createBlockedNames } from './blocked-names.ts'
import { readBlockList, readHosts } from './parse-block-lists.ts'

test('a line is read whole, or is counted and keeps its valid names', () => {
  const rows: [line: string, names: number, ignored: number][] = [
    ['10.0.0.1 ns nas', 2, 0],
    ['fd00::1 ns nas', 2, 0],
    ['0.0.0.0 a.test // not b.test', 1, 0],
    ['fe80::1%lo0 localhost', 0, 0],
    ['fe80::1%eth0 nas', 0, 1],
    ['10.0.0.1 a, b', 1, 1],
    ['10.0.0.1 a..b', 0, 1],
    ['10.0.0.1 http://a/', 0, 1],
    ['0.0.0.0 a.test, b.test', 1, 1],
  ]
  for (const read of [readHosts, readBlockList])
    for (const [line, names, ignored] of rows) {
      const counts = runToEnd(read(line, createBlockedNames('list')))
      assert.deepEqual([counts.names, counts.ignored, counts.firstInvalid], [names, ignored, undefined], line)
    }
})

test('a hosts file needs a name after the address, and no space before a comment', () => {
  const { names, firstIgnored } = runToEnd(readHosts('10.0.0.1 a#why\n10.0.0.2', createBlockedNames('hosts')))
  assert.deepEqual([names, firstIgnored], [1, { line: 2, text: '10.0.0.2' }])
})

test('a name in typographic quotes is counted as ignored', () => {
  assert.equal(runToEnd(readBlockList('“a.test”', createBlockedNames('list'))).ignored, 1)
})
