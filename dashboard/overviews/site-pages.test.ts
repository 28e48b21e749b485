import assert from 'node:assert/strict'
import { test } from 'node:test'
import { newPrivateKey, TestNetwork } from '../../registry-contract/built-in/io/testing-network.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { claimCall, claimOf } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { NameTransactions } from '../../registry-contract/io/wallet/name-transactions.ts'
import { AccountSites } from './site-pages.ts'

test('a page reads only its own sites, and leaves out those that the account no longer has', async t => {
  await using network = await TestNetwork.found()
  const { addresses } = network
  const edge = network.edges[0]!
  const [wallet, guest] = await Promise.all([edge.wallet(), edge.wallet(newPrivateKey())])
  await network.members(guest).join(guest, network.invitations.publisher, 'publisher', 'guest')
  const names = new NameTransactions({ wallet, addresses })
  for (const label of ['cedar', 'given', 'aspen', 'birch']) await names.register(label)
  await wallet.send(claimCall(addresses, claimOf(addresses, 'example.test', wallet.address, 'cedar')))
  await names.transfer('given', guest.address)
  await names.setDelegate('aspen', guest.address)
  await names.setDelegate('aspen', wallet.address)
  await names.setDelegate('birch', guest.address)

  const read = t.mock.fn(wallet.read.bind(wallet))
  const chain = { rpc: edge.rpc, reader: { ...wallet, read }, addresses, edges: [] }
  const [own, ofGuest] = [new AccountSites(chain, wallet.address), new AccountSites(chain, guest.address)]
  const listed = async (sites: AccountSites, search: string, first: number, size: number) => {
    const page = await sites.page(search, first, size)
    return [page.sites.map(({ name }) => name).join(), page.count, page.next]
  }
  assert.deepEqual(await listed(own, '', 0, 2), ['aspen,birch', 3, 2])
  assert.equal(read.mock.callCount(), 0)
  assert.deepEqual(await listed(own, '', 2, 2), ['cedar', 3, null])
  assert.deepEqual(await listed(own, 'example', 0, 2), ['cedar', 1, null])
  assert.deepEqual(await listed(ofGuest, '', 0, 5), ['birch,given', 2, null])
  assert.deepEqual((await own.site('cedar'))?.domains, ['example.test'])
  assert.equal((await ofGuest.site('birch'))?.isOwner, false)
  assert.deepEqual([await own.site('given'), await own.site('free')], [undefined, undefined])
})

test('in a team, a member has the sites and domains that its role allows, whoever made them', async () => {
  await using network = await TestNetwork.found()
  const { addresses } = network
  const edge = network.edges[0]!
  const [wallet, guest] = await Promise.all([edge.wallet(), edge.wallet(newPrivateKey())])
  await network.members(guest).join(guest, network.invitations.publisher, 'publisher', 'guest')
  const names = new NameTransactions({ wallet, addresses })
  for (const label of ['aspen', 'birch']) await names.register(label)
  for (const [domain, by] of [
    ['ours.test', wallet],
    ['guest.test', guest],
  ] as const)
    await by.send(claimCall(addresses, claimOf(addresses, domain, by.address, 'birch')))
  await wallet.send(teamCall({ kind: 'founded', administrators: [] }))
  const account = guest.address.toLowerCase()
  const sites = new AccountSites({ rpc: edge.rpc, reader: wallet, addresses, edges: [] }, account)
  const listed = async () =>
    (await sites.page('', 0, 5)).sites.map(({ name, domains, actions }) => `${name} ${domains} ${actions}`)
  assert.deepEqual(await listed(), ['birch guest.test dns'])
  await wallet.send(teamCall({ kind: 'role', account, role: 'viewer', sites: ['birch'] }))
  assert.deepEqual(await listed(), ['birch guest.test,ours.test previews,logs,statistics'])
  assert.equal(await sites.site('aspen'), undefined)
  await wallet.send(teamCall({ kind: 'role', account, role: 'publisher', sites: 'all' }))
  const { isOwner, publishers } = (await sites.site('aspen'))!
  assert.deepEqual([isOwner, publishers, await sites.site('free')], [true, ['guest'], undefined])
})
