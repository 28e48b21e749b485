import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { readRules } from '../../edge/sites/rule-files.ts'
import { newFeatureOf, protectsVisitors } from './earlier-edges.ts'

test('only rules that protect visitors stop a publication to earlier edges', () => {
  const rows: [file: object, expected: boolean][] = [
    [{ access: [{ path: '/a/*', passwordSecret: 'USERS' }] }, true],
    [{ cache: [{ path: '/a/*', bypass: true }] }, true],
    [{ cache: [{ path: '/*', keyCookies: 'user' }] }, true],
    [{ acess: [] }, true],
    [{ httpsOnly: true, cache: [{ path: '/*', lifetime: '5m' }] }, false],
  ]
  for (const [file, expected] of rows) assert.equal(protectsVisitors(JSON.stringify(file)), expected)
})

test('tunnels and "buffer" need edges that are newer than 0.4.0', () => {
  const origin = 'https://origin.example'
  for (const [target, settings, expected] of [
    [origin, {}, undefined],
    ['tunnel:home', {}, 'tunnel-origins'],
    [origin, { fallbacks: 'tunnel:home' }, 'tunnel-origins'],
    [origin, { check: 'http:/up', buffer: true }, 'health-checks'],
    [origin, { buffer: true }, 'origin-buffer'],
    [origin, { concurrency: 5 }, 'origin-concurrency'],
  ] as const) {
    const proxy = utf8(JSON.stringify({ origins: { [target]: settings } }))
    const { rules } = readRules({ _redirects: utf8(`/* ${target}/:splat 200`), '_proxy.json': proxy })
    assert.equal(newFeatureOf(rules), expected)
  }
})
