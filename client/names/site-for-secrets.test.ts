import assert from 'node:assert/strict'
import { test } from 'node:test'
import { differsByTypo } from './site-for-secrets.ts'

test('a typo is one added, dropped, replaced or swapped character', () => {
  for (const name of ['shops', 'hop', 'shoop', 'ship', 'shpo']) assert.ok(differsByTypo('shop', name), name)
  for (const name of ['shop', 'shop-2', 'blog', 'hspo', '']) assert.ok(!differsByTypo('shop', name), name)
})
