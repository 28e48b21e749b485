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
