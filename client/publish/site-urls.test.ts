import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NetworkEdge } from '../network-profile.ts'
import { siteUrls } from './site-urls.ts'

test('the ports of an edge behind a proxy are in no URL', () => {
  const usual = { httpPort: 80, httpsPort: 443 } as NetworkEdge
  const other = { httpPort: 8080, httpsPort: 0 } as NetworkEdge
  assert.deepEqual(siteUrls('a.inxt', [other, usual, usual]), ['http://a.inxt/', 'https://a.inxt/'])
  assert.deepEqual(siteUrls('a.inxt', [other, other]), ['http://a.inxt:8080/'])
})
