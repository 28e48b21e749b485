import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyResponse } from '../../edge/semantics/message.ts'
import { request } from '../../edge/transcripts/testing-sites.ts'
import type { Host } from '../host.ts'
import { ann, bob, TestNetwork } from '../testing-host.ts'
import { FollowedRequests } from './followed-requests.ts'

test('requests are recorded only while their owner follows them, and losses are counted', async () => {
  const network = new TestNetwork()
  network.owners.set('shop', ann)
  const { clock, date, tenures } = network.start(1)
  const sites = { labelOf: (host: string) => host.split('.')[0] }
  const log = new FollowedRequests({ clock, date, tenures, sites } as Host)
  const visit = (host: string, client = '2001:db8:1:2::3'): void =>
    log.begin({ ...request({ target: '/a?b', fields: [['Host', host]] }), client })?.(
      emptyResponse(200, [['Cache-Status', 'inxt; fwd=stale; fwd-status=304; stored']]),
    )
  visit('shop.inxt')
  assert.equal(log.isFollowed, false)
  const { last } = log.read('shop', undefined, 'short')
  for (const host of ['Shop.inxt:8080', 'other.inxt']) visit(host)
  visit('shop.inxt', '192.0.2.77')
  const lines = (addresses: 'short' | 'full') =>
    log.read('shop', last, addresses).requests.map(({ client, url, cache }) => `${client} ${url} ${cache}`)
  assert.deepEqual(lines('short'), [
    '2001:db8:1::/48 http://shop.inxt:8080/a?b revalidated',
    '192.0.2.0/24 http://shop.inxt/a?b revalidated',
  ])
  assert.match(lines('full')[1]!, /^192\.0\.2\.77 /)
  for (let i = 0; i < 2003; i++) visit('shop.inxt')
  const { dropped, requests } = log.read('shop', last + 2, 'short')
  assert.deepEqual([dropped, requests.length], [3, 2000])
  network.owners.set('shop', bob)
  assert.deepEqual(lines('short'), [])
  await network.pass(16_000, 1000)
  assert.equal(log.isFollowed, false)
})
