import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SiteRule } from '../../edge/rules/site-rule.ts'
import { isSameRule, requirePasswordExpires, secretFor } from './password-rules.ts'

const at = (...paths: string[]): SiteRule => ({ action: 'password', secret: 'A', when: { paths } })

test('the order of paths makes neither a new rule nor a new secret', () => {
  assert.ok(isSameRule(at('/a', '/b'), at('/b', '/a')))
  assert.equal(secretFor(at('/a', '/b')), secretFor(at('/b', '/a')))
  assert.ok(!isSameRule(at('/a'), at('/b')) && !isSameRule(at('/a'), { ...at('/a'), expiresAt: 1 }))
  assert.notEqual(secretFor(at('/a')), secretFor({ ...at(), unless: { paths: ['/a'] } }))
})

test('a temporary password does not replace a lasting one', () => {
  const [lasting, brief] = [at('/a'), { ...at('/a'), expiresAt: 1 }]
  assert.throws(() => requirePasswordExpires(brief, [{ id: 'a', rule: lasting }]), /lasts longer/)
  for (const rule of [lasting, brief]) requirePasswordExpires(lasting, [{ id: 'a', rule }])
})
