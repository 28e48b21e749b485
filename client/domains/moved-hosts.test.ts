import assert from 'node:assert/strict'
import { test } from 'node:test'
import { movedHosts } from './moved-hosts.ts'

const sets = (lines: string[]) =>
  lines
    .map(line => line.split(' '))
    .map(([name, type, data]) => ({ name: name!, type: type!, entries: [{ ttlS: 1, data: data! }] }))

test('a host moves if it still answers, but no longer with its site', () => {
  const rows: [before: string[], after: string[], moved: string[]][] = [
    [['a SITE old'], ['a SITE old'], []],
    [['a SITE old'], [], []],
    [[], ['www A 192.0.2.1'], []],
    [['a SITE old'], ['a SITE new'], ['a.example.com new']],
    [['a SITE old'], ['a A 192.0.2.1'], ['a.example.com server']],
    [['a SITE old'], ['* SITE new'], ['a.example.com new']],
    [['www SITE old'], [], ['www.example.com claimed']],
    [['a SITE old', 'b CNAME a.example.com.'], ['a SITE old', 'b SITE new'], ['b.example.com new']],
  ]
  for (const [before, after, expected] of rows) {
    const moved = movedHosts('example.com', sets(before), sets(after), 'claimed')
    assert.deepEqual(
      moved.map(({ host, to = 'server' }) => `${host} ${to}`),
      expected,
    )
  }
})
