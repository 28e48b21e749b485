import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { dsTexts } from '../../resolver/changes/key-records.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { requireExpired } from './finish-moves.ts'
import { oldDelegationIn, removalsOf } from './parent-zone.ts'

const keyOf = (octet: number): string => `257 3 15 ${Buffer.alloc(32, octet).toString('base64')}`
const [ownKey, oldKey] = [keyOf(1), keyOf(2)]
const entryOf = (data: string) => ({ ttlS: 600, data })
const [ownDs, oldDs] = dsTexts(parseName('dev.example.com'), [ownKey, oldKey]).map(entryOf)
const [edge, provider] = ['a.ns.cdn.example.', 'ns.example.net.'].map(entryOf)

function delegationIn(sets: Record<string, unknown[]>, writes: unknown[] = []) {
  const log = {
    id: { domain: 'example.com' },
    entriesOf: (name: string, type: string) => sets[`${name} ${type}`] ?? [],
    loggedSet: () => ({ writes }),
  }
  const servers = [{ host: 'a.ns.cdn.example', addresses: [] }]
  const signing = { keys: [ownKey], otherKeys: [oldKey, ownKey] }
  return oldDelegationIn(log as unknown as ChangeLog, 'dev.example.com', servers, signing)
}

test("only a parent's records for the old provider are to be removed", () => {
  const old = delegationIn({ 'dev NS': [edge, provider], 'dev DS': [ownDs, oldDs] })
  assert.deepEqual([old.ns, old.ds], [[provider], [oldDs]])
  assert.deepEqual(removalsOf('example.com', old), [
    'inxt domain dns remove example.com dev NS',
    'inxt domain dns remove example.com dev DS',
  ])
  assert.deepEqual(removalsOf('example.com', delegationIn({ 'dev NS': [edge], 'dev DS': [ownDs] })), [])
})

test('the old DS record stays until the removed NS records have expired', () => {
  const removal = { change: { at: 1_000_000 }, write: { before: [provider] } }
  const old = delegationIn({ 'dev DS': [oldDs] }, [removal])
  assert.throws(() => requireExpired('example.com', old, 1599), { hint: /again from 1970-01-01 00:27 UTC/ })
  assert.doesNotThrow(() => requireExpired('example.com', old, 1600))
})
