import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isSafeToRequest, parseNamedPaths } from './smoke-test-paths.ts'

test('paths of visitors are repeated only if they look like pages', () => {
  for (const path of [
    '/',
    '/api/items/12',
    '/blog/how-to-delete-a-file/',
    '/about.php',
    '/caf%C3%A9',
    '/a%20b',
  ])
    assert.ok(isSafeToRequest(path), path)
  const actions = ['/Logout', '/items/3/delete', '/wp-cron.php', '/%6cogout', '/l/0f3a9c1e5b7d2f4a6c8e0b1d']
  const probes = [
    '/.env',
    '/.git/config',
    '/a/../b',
    '/%2e%2e/x',
    '/wp-login.php',
    '//example.org',
    '/a?b',
    '/%zz',
  ]
  for (const path of [...actions, ...probes]) assert.ok(!isSafeToRequest(path), path)
})

test('an owner may name any plain path', () => {
  const { paths, errors } = parseNamedPaths('# pages\r\n/\r\n/cron\n/\nabout\n/a?b\n')
  assert.deepEqual(paths, ['/', '/cron'])
  assert.equal(errors.length, 2)
})
