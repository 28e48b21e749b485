import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { createServer } from 'node:tls'
import { applicationOrigin } from '../../edge/sites/redirects.ts'
import { callersWarning, httpsWarning } from './lockouts.ts'

test("only a rule on an ingress's own site affects its callers", () => {
  const origins = ['https://example.com', applicationOrigin('app:shop')!, applicationOrigin('app:api.shop')!]
  assert.match(callersWarning('shop', origins)!, /app:shop only if x-inxt.callers/)
  assert.match(callersWarning('shop-api', origins)!, /app:api.shop /)
  assert.equal(callersWarning('front', origins), undefined)
})

test('a host without a certificate is named', async () => {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const edge = { address: '127.0.0.1', httpsPort: (server.address() as AddressInfo).port }
  assert.match((await httpsWarning(edge, ['shop.example']))!, /no certificate for shop.example/)
  assert.equal(await httpsWarning(edge, []), undefined)
})
