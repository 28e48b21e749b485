import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createVerify } from '../signature.ts'
import { testMember } from '../testing-peers.ts'
import { MemberTable } from './member-table.ts'

function rosterOf(count: number): MemberTable {
  const table = new MemberTable(100, createVerify())
  for (let i = 1; i <= count; i++) table.apply(testMember(i), i)
  return table
}

test('slices cover every member once, in order', () => {
  const table = rosterOf(25)
  const seen: string[] = []
  for (let after = '', more = true; more;) {
    const slice = table.slice(after, 11)
    seen.push(...slice.members.map(member => member.id))
    after = seen.at(-1)!
    more = slice.more
  }
  assert.deepEqual(
    seen,
    table
      .all()
      .map(member => member.id)
      .sort(),
  )
})

test('random slices include each member often enough', () => {
  const table = rosterOf(15)
  const hits = new Map<string, number>()
  const draws = 1000
  for (let i = 0; i < draws; i++)
    for (const { id } of table.slice(table.randomStart(5, i / draws), 5).members)
      hits.set(id, (hits.get(id) ?? 0) + 1)
  // Of 15 + 4 positions, at least 5 include any given member.
  for (const count of hits.values()) assert.ok(count / draws > 5 / 19 - 0.01)
  assert.equal(hits.size, 15)
})

test('remembers dead members for a while, so that old updates do not revive them', () => {
  const table = rosterOf(2)
  assert.notEqual(table.apply(testMember(1, 1, 'dead'), 10), 'known')
  assert.equal(table.apply(testMember(1, 1), 11), 'known')
  assert.deepEqual(
    table.live().map(member => member.id),
    [testMember(2).id],
  )
  table.forget(10)
  assert.equal(table.size, 2)
  table.forget(11)
  assert.equal(table.apply(testMember(3, 1, 'dead'), 12), 'known')
  assert.equal(table.size, 1)
})
