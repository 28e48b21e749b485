import assert from 'node:assert/strict'
import { test } from 'node:test'
import { QuietSites } from './quiet-sites.ts'

test('a site that has lost its visitors comes before a thousand with single visits, and each comes once', () => {
  let now = 0
  const sites = new QuietSites(() => now)
  for (let i = 0; i < 1000; i++) sites.add(`site-${i}`, 1)
  sites.add('shop', 20)
  sites.add('blog', 90)
  now = 10_000
  assert.equal(sites.take(), undefined)
  sites.add('blog', 90)
  now = 15_000
  assert.equal(sites.take(), 'shop')
  assert.equal(new Set(Array.from({ length: 1000 }, () => sites.take())).size, 1000)
  assert.equal(sites.take(), undefined)
})
