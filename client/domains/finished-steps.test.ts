import assert from 'node:assert/strict'
import { test } from 'node:test'
import { missingSiteRecord } from './finished-steps.ts'

test('a claim asks for a SITE record unless the domain shows that site already', () => {
  const showing = (host: string, site: string) => ({
    entriesOf: (name: string, type: string) =>
      name === host && type === 'SITE' ? [{ ttlS: 300, data: site }] : [],
  })
  assert.equal(missingSiteRecord('example.com', 'shop', showing('@', 'shop')), undefined)
  for (const zone of [showing('@', 'blog'), showing('www', 'shop'), undefined])
    assert.match(missingSiteRecord('example.com', 'shop', zone)!, /dns set example\.com @ SITE shop/)
})
