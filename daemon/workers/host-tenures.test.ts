import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tenuresOfHosts } from './host-tenures.ts'
import { testHosts } from './testing-hosts.ts'

test('the hosts of a site follow its owner, and other hosts have none', async t => {
  const { addThread, change } = testHosts(t, ['shop'])
  const { table } = await addThread()
  const tenureOf = tenuresOfHosts('inxt', table)
  await table.pending('shop')
  const hosts = ['shop.inxt:8080', 'main--shop.ipfs.inxt']
  assert.deepEqual(hosts.map(tenureOf), ['first owner', 'first owner'])
  change('shop', { tenure: 'buyer' })
  await table.catchUp()
  assert.deepEqual(hosts.map(tenureOf), ['buyer', 'buyer'])
  for (const host of ['other.inxt', '127.0.0.1', '[x', '']) assert.equal(tenureOf(host), undefined)
})

test('the hosts of a partner have no request log', async t => {
  const { addThread, domains, shared } = testHosts(t, ['shop', 'shop~1a2b'])
  domains.set('own.example', { label: 'shop', byHost: undefined })
  domains.set('partner.example', { label: 'shop~1a2b', byHost: undefined })
  const { table } = await addThread()
  shared.domainsChanged()
  await table.catchUp()
  await Promise.all([table.pending('shop'), table.pending('shop~1a2b')])
  const tenureOf = tenuresOfHosts('inxt', table)
  assert.deepEqual(['own.example', 'partner.example'].map(tenureOf), ['first owner', undefined])
})
