import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type TestContext, test } from 'node:test'
import { TestNetwork } from '../../registry-contract/built-in/io/testing-network.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { claimOf } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { NameTransactions } from '../../registry-contract/io/wallet/name-transactions.ts'
import { beginZone } from '../../resolver/changes/begin-zone.ts'
import { ChangeLog } from '../../resolver/changes/change-log.ts'
import { Draft } from '../../resolver/changes/draft.ts'
import { adding } from '../../resolver/changes/testing-changes.ts'
import type { Network } from '../network/network-profile.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { keepZoneOf, requireMailMoved } from './keep-records.ts'

/** Returns a devnet whose edge answers by the last part of the path, and breaks every other connection. */
async function edgeWith(t: TestContext, answers: Readonly<Record<string, object>>): Promise<Network> {
  const server = createServer((request, response) => {
    const answer = answers[request.url!.split('/').at(-1)!]
    if (answer === undefined) request.destroy()
    else response.setHeader('Content-Type', 'application/json').end(JSON.stringify(answer))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const edges = [{ address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }]
  return { chainPid: 1, edges } as unknown as Network
}

test('a domain is neither released nor moved while its records are unknown', async t => {
  await using network = await TestNetwork.found()
  const { addresses } = network
  const wallet = await network.edges[0]!.wallet()
  const chain = { rpc: network.edges[0]!.rpc, reader: wallet, addresses } as unknown as OpenChain
  const names = new NameTransactions({ wallet, addresses })
  await names.register('shop')
  const claimed = { claim: claimOf(addresses, 'example.com', wallet.address, 'shop'), label: 'shop' }
  const release = async (answers: Record<string, object>) =>
    requireMailMoved(claimed, chain, await edgeWith(t, answers))
  const move = async (answers: Record<string, object>) =>
    keepZoneOf(claimed, chain, wallet, await edgeWith(t, answers))
  const hint = /--drop-mx/

  await assert.rejects(release({}), { message: /records of example\.com cannot be read/, hint })
  const empty = { read: { ids: [], changes: [] } }
  await release(empty)
  await move({})

  const id = { network: networkIdOf(addresses), domain: 'example.com', owner: wallet.address }
  const draft = new Draft(new ChangeLog(id))
  beginZone(draft)
  adding('@ MX 10 mail')(draft)
  const author = { by: 'owner', sign: (text: string) => wallet.sign(text) } as const
  const change = (await draft.sign({ author, note: 'add', date: Date.now() }))!
  const read = { ids: [change.id], changes: [change.signed] }
  await assert.rejects(release({ read }), { message: /no edge answers with the name servers/, hint })
  const parent = { isClear: false, hosts: [], ds: [], servedFor: null }
  await assert.rejects(release({ read, delegation: { ...parent, servedFor: wallet.address } }), {
    code: 'dns/drops-mail',
  })
  await release({ read, delegation: { ...parent, isClear: true } })

  await names.setZonehash('shop', `0xe30101701220${'11'.repeat(32)}`)
  await assert.rejects(release(empty), { message: /no edge delivers the zone file/, hint })
  await assert.rejects(move({}), /records of example\.com cannot be read/)
  await assert.rejects(move(empty), /no edge delivers the zone file/)
})
