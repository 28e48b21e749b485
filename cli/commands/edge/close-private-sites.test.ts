import assert from 'node:assert/strict'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { mirrorOf } from '../../../base/io/state-file.ts'
import { readSavedRules, reasonToClose } from './close-private-sites.ts'

const signed = { at: 1, summary: '', by: '', signature: '', owner: '' }
const saved = [
  { ...signed, id: 'password', rule: { action: 'password' } },
  { ...signed, id: 'office', rule: { action: 'allow' } },
  { ...signed, id: 'expired', rule: { action: 'allow', expiresAt: 2 } },
]
const listWith = (closing: string[], allowing: string[], state = 'live') =>
  new Map([['shop', { state, closing, allowing }]])
const unchanged = listWith(['password'], ['office'])

test('a site stays open if its rules are unchanged, or have become weaker', () => {
  for (const list of [unchanged, listWith([], []), listWith(['password'], ['office', 'home'])])
    assert.equal(reasonToClose('shop', saved, [list]), undefined)
})

test('a site is closed if any edge of the partner knows it as more private, or none knows', () => {
  assert.match(reasonToClose('shop', saved, [unchanged, new Map()])!, /unpublished/)
  assert.match(reasonToClose('shop', saved, [listWith(['password', 'admin'], ['office'])])!, /access rule/)
  assert.match(reasonToClose('shop', saved, [listWith(['password'], [])])!, /lost an allow rule/)
  assert.match(reasonToClose('shop', saved, [])!, /cannot tell/)
})

test('a denied site is closed, and one with only previews if it got a password', () => {
  assert.match(reasonToClose('shop', saved, [listWith([], [], 'denied')])!, /deny list/)
  const lists = [listWith(['password'], ['office'], 'unpublished')]
  assert.match(reasonToClose('shop', [], lists, false)!, /got a password/)
  assert.equal(reasonToClose('shop', saved, lists, false), undefined)
  assert.match(reasonToClose('shop', saved, lists, true)!, /unpublished/)
})

test('the mirror replaces a missing or damaged file of rules, and unknown statements stay', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-saved-rules-'))
  const file = join(folder.path, 'rules.json')
  const statements = [...saved, { later: true }].map(one => ['shop', one])
  await writeFile(mirrorOf(file), JSON.stringify({ version: 1, statements }))
  assert.deepEqual(await readSavedRules(file), statements)
  await writeFile(file, '{"vers')
  assert.deepEqual(await readSavedRules(file), statements)
})
