import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RuleChange } from '../../services/rules/api.ts'
import { mergeChanges, ruleHistory } from './rule-changes.ts'

const common = { id: '0000000a', summary: 'maintenance', signature: '' }
const addition: RuleChange = { ...common, at: 1, by: 'first', rule: { action: 'maintenance' } }
const removal: RuleChange = { ...common, at: 2, by: 'second', added: { at: 1, by: 'first' } }

test('a removal wins, and the history keeps both changes', () => {
  const merged = mergeChanges([[addition], [removal], [addition]], () => true)
  assert.deepEqual(
    ruleHistory('shop', merged, account => account).map(({ by, what }) => `${by} ${what}`),
    ['second removed rule 0000000a of shop (maintenance)', 'first added rule 0000000a of shop (maintenance)'],
  )
})

test('one edge cannot hide a rule by repeating an unverified removal', () => {
  assert.deepEqual(
    mergeChanges([[removal, removal], [addition], [addition]], () => false),
    [addition],
  )
})
