import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NetworkEdge } from '../network/network-profile.ts'
import { safestUrls, siteUrls } from './site-urls.ts'

test('the ports of an edge behind a proxy are in no URL', () => {
  const usual = { httpPort: 80, httpsPort: 443 } as NetworkEdge
  const other = { httpPort: 8080, httpsPort: 0 } as NetworkEdge
  assert.deepEqual(siteUrls('a.inxt', [other, usual, usual]), ['http://a.inxt/', 'https://a.inxt/'])
  assert.deepEqual(siteUrls('a.inxt', [other, other]), ['http://a.inxt:8080/'])
})

test('a link with a token uses HTTP only if the network has no HTTPS', () => {
  const [plain, secure] = ['http://a.test/?inxt-preview=0.a', 'https://a.test:8443/?inxt-preview=0.a']
  assert.deepEqual(safestUrls([plain, secure]), [secure])
  assert.deepEqual(safestUrls([plain]), [plain])
  assert.equal(safestUrls(['http://a.test/', 'https://a.test/']).length, 2)
})
