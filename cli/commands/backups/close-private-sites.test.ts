import assert from 'node:assert/strict'
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { mirrorOf } from '../../../base/io/state-file.ts'
import { reasonToClose, waitsFor, wasDropped } from './close-private-sites.ts'
import { readStatements } from './saved-statements.ts'

const signed = { at: 1, summary: '', by: '', signature: '', owner: '' }
const saved = [
  { ...signed, id: 'password', rule: { action: 'password' } },
  { ...signed, id: 'office', rule: { action: 'allow' } },
  { ...signed, id: 'expired', rule: { action: 'allow', expiresAt: 2 } },
]
const shop = { site: 'shop', saved, root: 'first', wasLive: true, denyLists: ['company'], secrets: ['old'] }
const listWith = (
  closing: string[],
  allowing: string[],
  state = 'live',
  root = 'first',
  versions = ['first'],
) => ({
  sites: new Map([['shop', { state, root, closing, allowing, versions }]]),
  deny: { own: '', others: [['its URL', 'company']] },
})
const unchanged = listWith(['password'], ['office'])

test('a site stays open if its rules are unchanged, or have become weaker', () => {
  for (const list of [unchanged, listWith([], []), listWith(['password'], ['office', 'home'])])
    assert.equal(reasonToClose(shop, [list]), undefined)
})

test('a site is closed if any edge of the partner knows it as more private, or none knows', () => {
  assert.match(reasonToClose(shop, [unchanged, { ...unchanged, sites: new Map() }])!, /unpublished/)
  assert.match(reasonToClose(shop, [listWith(['password', 'admin'], ['office'])])!, /access rule/)
  assert.match(reasonToClose(shop, [listWith(['password'], [])])!, /lost an allow rule/)
  assert.match(reasonToClose(shop, [])!, /cannot tell/)
})

test('a site with secrets is closed only if they have changed', () => {
  const reasonFor = (secrets: string) =>
    reasonToClose(shop, [
      { ...unchanged, sites: new Map([['shop', { ...unchanged.sites.get('shop')!, secrets }]]) },
    ])
  assert.equal(reasonFor('old'), undefined)
  assert.match(reasonFor('new')!, /secrets changed/)
})

test('a denied site is closed, and one with only previews if it got a password', () => {
  assert.match(reasonToClose(shop, [listWith([], [], 'denied')])!, /deny list/)
  const lists = [listWith(['password'], ['office'], 'unpublished')]
  assert.match(reasonToClose({ ...shop, saved: [], wasLive: false }, lists)!, /got a password/)
  assert.equal(reasonToClose({ ...shop, wasLive: false }, lists), undefined)
  assert.match(reasonToClose(shop, lists)!, /unpublished/)
})

test('a second restore repeats the reason of a block that is still there', () => {
  const first = reasonToClose(shop, [listWith([], [], 'live', 'second', ['second'])])!
  const listsWith = (id: string, ...others: string[]) => {
    const { sites, deny } = listWith([id, ...others], id === 'block' ? [] : ['office'])
    const site = { ...sites.get('shop')!, restoreBlocks: [{ id, reason: first }] }
    const list = { sites: new Map([['shop', site]]), deny }
    return [list, list]
  }
  assert.equal(reasonToClose(shop, listsWith('block')), `${first} (as an earlier restore found)`)
  assert.match(reasonToClose(shop, listsWith('block', 'admin'))!, /got a password.*was dropped/)
  assert.equal(reasonToClose(shop, listsWith('password')), undefined)
  assert.equal(
    reasonToClose(shop, [...listsWith('block'), listWith([], [], 'live', 'second', ['second'])]),
    first,
  )
})

test('an older version is closed, and the newest one opens it only if nothing else was lost', () => {
  const blockFor = (...lists: (typeof unchanged)[]) => {
    const note = `added by a restore: ${reasonToClose(shop, lists)}`
    const signer = { by: `0x${'a'.repeat(40)}`, signature: `0x${'a'.repeat(130)}` }
    return { ...signed, ...signer, id: '5c1e07ab', summary: 'block', rule: { action: 'block', note } }
  }
  const second = listWith([], [], 'live', 'second')
  assert.ok(waitsFor(blockFor(unchanged, second, second), 'second'))
  assert.ok(!waitsFor(blockFor(second), 'first'))
  assert.ok(!waitsFor(blockFor(second, listWith([], [], 'live', 'third')), 'second'))
  const dropping = blockFor(listWith([], [], 'live', 'second', ['second']))
  assert.ok(waitsFor(dropping, 'second', wasDropped) && !waitsFor(dropping, 'second'))
  const both = blockFor(listWith(['admin'], [], 'live', 'second'))
  assert.match(both.rule.note, /access rule.*lacks its version second/)
  assert.ok(!waitsFor(both, 'second'))
})

test('a site is closed if the backup lacks a deny list, and not if it has one more', () => {
  assert.match(reasonToClose({ ...shop, denyLists: ['older'] }, [unchanged])!, /content.denyLists/)
  assert.equal(reasonToClose({ ...shop, denyLists: ['removed', 'company'] }, [unchanged]), undefined)
})

test('the mirror replaces a missing or damaged file of rules, and unknown statements stay', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-saved-rules-'))
  await mkdir(join(folder.path, 'statements'))
  const file = join(folder.path, 'statements', 'rules.json')
  const statements = [...saved, { later: true }].map(one => ['shop', one])
  await writeFile(mirrorOf(file), JSON.stringify({ version: 1, statements }))
  assert.deepEqual(await readStatements(folder.path, 'rules'), statements)
  await writeFile(file, '{"vers')
  assert.deepEqual(await readStatements(folder.path, 'rules'), statements)
})
