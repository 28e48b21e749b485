import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ownDescriptionOf, previousPosition, requireSite, type SitePreview } from './version-history.ts'

test('a name without a site is told apart from a site without an earlier version', () => {
  assert.throws(() => requireSite('mysit', { versions: [], previews: [] }), {
    code: 'input/invalid',
    message: 'there is no site named mysit',
    hint: /inxt sites/,
  })
  requireSite('mysite', { versions: [], previews: [{ cid: 'a' } as SitePreview] })
  const versions = [{ cid: 'a', at: 0, block: 1, by: 'ada' }]
  requireSite('mysite', { versions, previews: [] })
  assert.throws(() => previousPosition(versions), { message: 'there is no earlier version' })
})

test('publications of the same files get their own descriptions, or none', () => {
  /** A letter is a version, and a digit after it a message. Bob has published the capitals, and Ada the rest. */
  const messages = (history: string, ...lists: string[]): string => {
    const all = [...history].map(letter => ({ cid: letter.toLowerCase(), by: letter < 'a' ? 'bob' : 'ada' }))
    const noted = lists.map(list => list.split(' ').map(([root, message]) => ({ root: root!, message })))
    return all.map((_, i) => ownDescriptionOf(all, i, noted)?.message ?? '-').join('')
  }
  assert.equal(messages('aba', 'a3 b2', 'b2 a1'), '321')
  assert.equal(messages('aba', 'a b2', 'b2 a1'), '-21')
  assert.equal(messages('aba', 'a3 b2', 'b2 a'), '32-')
  assert.equal(messages('ababa', 'a5 b4', 'b4 a3', 'a3 b2', 'b2 a1'), '54321')
  assert.equal(messages('aba', 'a1 b2'), '121', 'a rollback')
  assert.equal(messages('ababa', 'a5 b2', 'b2 a1'), '52-21', 'two rollbacks, and a publication')
  assert.equal(messages('Aba', 'a3 b2', 'b2 a1'), '321', 'a publication by a colleague')
  assert.equal(messages('Aba', 'a1 b2'), '-21', 'a rollback by a colleague')
  assert.equal(messages('Ababa', 'a3 b2', 'b2 a1'), '-2-21', 'either of them may have written the message')
  assert.equal(messages('ba', 'b2 a', 'a1'), '21')
  const between = [...'bcdefghijk']
  const lists = ['a3', ...between.map(root => `${root}2`)]
  assert.equal(messages(`a${between.join('')}a`, ...lists), '32222222222-', 'the first list has been dropped')
})
