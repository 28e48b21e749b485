import assert from 'node:assert/strict'
import { test } from 'node:test'
import { newPrivateKey, TestNetwork } from '../../registry-contract/built-in/io/testing-network.ts'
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
  const chain = { rpc: edge.rpc, reader: { ...wallet, read }, addresses }
  const [own, ofGuest] = [new AccountSites(chain, wallet.address), new AccountSites(chain, guest.address)]
  const listed = async (sites: AccountSites, search: string, first: number, size: number) => {
    const page = await sites.page(search, first, size)
    return [page.sites.map(({ name }) => name).join(), page.count, page.next]
  }
  assert.deepEqual(await listed(own, '', 0, 2), ['aspen,birch', 3, 2])
  assert.equal(read.mock.callCount(), 2)
  assert.deepEqual(await listed(own, '', 2, 2), ['cedar', 3, null])
  assert.deepEqual(await listed(own, 'example', 0, 2), ['cedar', 1, null])
  assert.deepEqual(await listed(ofGuest, '', 0, 5), ['birch,given', 2, null])
  assert.deepEqual((await own.site('cedar'))?.domains, ['example.test'])
  assert.equal((await ofGuest.site('birch'))?.isOwner, false)
  assert.deepEqual([await own.site('given'), await own.site('free')], [undefined, undefined])
})
