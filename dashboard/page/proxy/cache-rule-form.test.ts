import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cacheRulesIn, effectsOf, withCacheRule, withoutCacheRule } from './cache-rule-form.ts'

const text = `{
  // The office only.
  "access": [{ "path": "/admin/*", "allow": "198.51.100.0/24" }],
  "cache": [{ "path": ["/a", "/b/*"], "lifetime": 0, "keyQuery": [], "keyCookies": "lang" }, { "path": "/*" }],
}`
const first = { path: '/a\n/b/*', lifetime: '0', keyCookies: 'lang', position: '0' }

test('the form changes, moves, adds and removes one rule, and keeps everything else', () => {
  const { access, cache } = JSON.parse(withCacheRule(text, 0, { ...first, lifetime: '', position: '1' }))
  assert.deepEqual(access, [{ path: '/admin/*', allow: '198.51.100.0/24' }])
  assert.deepEqual(cache, [{ path: '/*' }, { path: ['/a', '/b/*'], keyQuery: [], keyCookies: 'lang' }])
  assert.equal(withCacheRule(text, 0, first), text)
  const typed = { path: ' /my file \n', bypass: 'on', ignoreQuery: 'utm_*, fbclid,', position: '0' }
  assert.deepEqual(cacheRulesIn(withCacheRule('', undefined, typed)), [
    { path: '/my file', bypass: true, ignoreQuery: ['utm_*', 'fbclid'] },
  ])
  assert.deepEqual(cacheRulesIn(withoutCacheRule(text, 0)), [{ path: '/*' }])
})

test('a rule is described in words', () => {
  assert.deepEqual(cacheRulesIn(text).map(effectsOf), [
    ['Cached for 0 s.', 'Cached separately by the cookies lang.', 'Removes all parameters.'],
    ['Cached as the origin says.'],
  ])
})
