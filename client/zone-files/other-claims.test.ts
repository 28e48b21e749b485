import assert from 'node:assert/strict'
import { test } from 'node:test'
import { noSite } from '../../registry-contract/names/domain-claims.ts'
import { otherClaimWarnings } from './other-claims.ts'

const shop = { name: 'shop', owner: '0xme' }
const claim = { name: 'example.com', owner: '0xother', site: '0x1' }

test('a zone file is refused for a domain without a site', () => {
  assert.throws(() => otherClaimWarnings([{ ...claim, site: noSite, isAdded: true }], shop), {
    message: /has no site/,
    hint: /domain import example\.com/,
  })
})

test('a claim for another site gets a warning, unless another owner made it', () => {
  assert.match(otherClaimWarnings([{ ...claim, isAdded: true }], shop).join(), /claim example\.com shop/)
  assert.equal(otherClaimWarnings([{ ...claim, owner: '0xme' }], shop).length, 1)
  assert.deepEqual(otherClaimWarnings([claim], shop), [])
})
