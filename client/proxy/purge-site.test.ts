import assert from 'node:assert/strict'
import { test } from 'node:test'
import { requireNamed } from './purge-site.ts'

test('a list in place of one path is refused, because it would purge nothing', () => {
  for (const url of ['/a, /b', '/a,/b', '/a /b', '/a,', '/a?x=1, /b', 'https://a.test/,https://b.test/'])
    for (const named of [{ urls: [url] }, { prefixes: [url] }])
      assert.throws(() => requireNamed(named), /looks like a list/, url)
  const urls = ['/w_100,h_100/a.png', '/combo?files=/a.js,/b.js', '/my file.pdf', '/a%2C']
  assert.deepEqual(requireNamed({ urls }).urls, urls)
})
