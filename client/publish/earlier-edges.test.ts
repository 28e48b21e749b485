import assert from 'node:assert/strict'
import { test } from 'node:test'
import { protectsVisitors } from './earlier-edges.ts'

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
