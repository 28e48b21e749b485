import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hintForEnded } from './rights.ts'
import { Roster } from './roster.ts'

test('a removed member needs an invitation, and a key that has ended needs a successor', () => {
  const roster = new Roster(['ada', 'ben'].map(name => ({ kind: 'joined', block: 1, account: name, name })))
  const addKey = (name: string, by: string, untilAt?: number): void => {
    const change = { kind: 'key', account: name, name, sites: [], domains: [], scopes: [], untilAt } as const
    roster.apply({ kind: 'changed', block: 2, by, change })
  }
  addKey('expired', 'ada', 1)
  addKey('revoked', 'ada')
  addKey('valid', 'ada')
  addKey('orphan', 'ben')
  roster.apply({ kind: 'changed', block: 3, by: 'ada', change: { kind: 'revoked', account: 'revoked' } })
  roster.apply({ kind: 'removed', block: 3, account: 'ben' })
  const hintOf = (key: string) => hintForEnded(roster, key, 2)
  assert.match(hintOf('ben')!, /new invitation/)
  for (const key of ['expired', 'revoked', 'orphan']) assert.match(hintOf(key)!, /inxt key new/)
  assert.deepEqual([hintOf('ada'), hintOf('valid')], [undefined, undefined])
})
