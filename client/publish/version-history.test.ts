import assert from 'node:assert/strict'
import { test } from 'node:test'
import { previousPosition, requireSite, type SitePreview } from './version-history.ts'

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
