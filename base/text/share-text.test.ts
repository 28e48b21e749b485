import assert from 'node:assert/strict'
import { test } from 'node:test'
import { shareText } from './share-text.ts'

test('only none is 0 %, and only all is 100 %', () => {
  const texts = [0, 7, 2500, 4993, 5000].map(part => shareText(part, 5000))
  assert.deepEqual(texts, ['0 %', '< 1 %', '50 %', '> 99 %', '100 %'])
  assert.equal(shareText(0, 0), '–')
})
