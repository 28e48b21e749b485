import assert from 'node:assert/strict'
import { test } from 'node:test'
import { usualAuthority } from '../../config/certificate-settings.ts'
import { requireWeeklyLimit } from './weekly-limit.ts'

const hosts = Array.from({ length: 51 }, (_, i) => `host${i}.example.com`)
const orders = { authority: usualAuthority, hosts, held: [], isServed: () => false }

test("a change that needs more than a week's certificates is refused, with the ways out", () => {
  assert.throws(() => requireWeeklyLimit(orders), {
    code: 'certificate/refused',
    message: /needs 51 new certificates.* 50 a week/,
    hint: /\* a SITE record.*at most 50 hosts/,
  })
})

test('held certificates, wildcards and other authorities lift the limit', () => {
  for (const change of [
    { hosts: hosts.slice(1) },
    { held: hosts.slice(0, 1) },
    { hosts: [...hosts, '*.example.com'] },
    { isServed: (name: string) => name === '*.example.com' },
    { authority: 'https://ca.example/directory' },
    { authority: `${usualAuthority},https://ca.example/directory` },
  ])
    assert.doesNotThrow(() => requireWeeklyLimit({ ...orders, ...change }))
})
