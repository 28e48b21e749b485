import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPreviews } from './previews.ts'

test('a preview expires, and the third one of a name replaces the oldest', () => {
  let now = 1000
  const previews = createPreviews(100, () => now)
  previews.add('one', 'a')
  previews.add('other', 'x')
  now += 50
  previews.add('one', 'b')
  assert.deepEqual([...previews.roots()].sort(), ['a', 'b', 'x'])
  previews.add('one', 'a')
  previews.add('one', 'c')
  assert.deepEqual([...previews.roots()].sort(), ['a', 'c', 'x'])
  now += 60
  assert.deepEqual([...previews.roots()].sort(), ['a', 'c'])
  assert.equal(previews.add('one', 'd', 1190).expiresAt, 1190)
  now += 40
  assert.deepEqual([...previews.roots()], ['d'])
})

test('a preview returns after the clock was ahead, also over a restart', () => {
  let now = 1000
  const previews = createPreviews(100, () => now)
  previews.add('one', 'a')
  now += 1e9
  const restarted = createPreviews(100, () => now)
  for (const { name, root, expiresAt } of previews.all()) restarted.add(name, root, expiresAt)
  assert.deepEqual([...restarted.roots()], [])
  now -= 1e9
  assert.deepEqual([...restarted.roots()], ['a'])
})

test('a preview ends with the rights of its publisher', () => {
  const previews = createPreviews(
    100,
    () => 0,
    by => by === 'ada',
  )
  for (const by of ['ada', 'ben']) previews.add('one', `of ${by}`, undefined, by)
  assert.deepEqual([...previews.roots()], ['of ada'])
  previews.add('other', 'expired', 0, 'ben')
  assert.deepEqual(previews.suspendedRoots(), ['of ben'])
})
