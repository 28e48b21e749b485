import assert from 'node:assert/strict'
import { test } from 'node:test'
import { basicCheckPattern, readChange, signedWrite } from './change.ts'

test('a new kind of check is signed in a form that release 0.5.0 can read too', () => {
  const checks = ['http:80/up', 'https:443/up status=200', 'udp:53']
  const after = checks.map((check, i) => ({ ttlS: 30, data: `192.0.2.${i}`, check }))
  const writes = [signedWrite({ name: 'app', type: 'A', after, seen: [] })]
  const body = JSON.stringify({ version: 1, sequence: 1, at: 0, by: 'owner', note: '', writes })
  const earlier: (string | undefined)[] = JSON.parse(body).writes[0].after.map(
    ({ check }: { check?: string }) => check,
  )
  assert.deepEqual(earlier, ['http:80/up', 'tcp:443', undefined])
  assert.ok(earlier.every(check => check === undefined || basicCheckPattern.test(check)))
  assert.deepEqual(readChange({ body, signature: '' }).writes[0]!.after, after)
})
