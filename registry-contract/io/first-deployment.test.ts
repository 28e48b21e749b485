// A network whose contracts were deployed by the first release (commit 97878b6) keeps its names, and its edges get
// their stakes back. Other changes are refused. The fixture is what that release wrote.

import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { fromHex } from '../../base/bytes.ts'
import { eventually } from '../../base/io/eventually.ts'
import type { Addresses } from '../deployment/contract-addresses.ts'
import { childNode } from '../names/label.ts'
import { createEdgeKey } from '../names/testing-edge-keys.ts'
import { createQuorumHeaders } from '../sync/header-sources.ts'
import { type Anvil, devnetMnemonic, startAnvil } from './deployment/anvil.ts'
import { confirmContracts } from './deployment/confirm-contracts.ts'
import { readAddresses } from './deployment/read-contract-addresses.ts'
import { type Follower, followChain } from './follow-chain.ts'
import { createRpc, type Rpc } from './json-rpc.ts'
import { nameHistory } from './name-history.ts'
import { proveName } from './request-proof.ts'
import { claimsOn, edgesOn, labelOn } from './wallet/domain-claim-transactions.ts'
import { createEdgeTransactions } from './wallet/edge-transactions.ts'
import { NameTransactions } from './wallet/name-transactions.ts'
import { createWallet, type Wallet } from './wallet/wallet.ts'

const fixture = new URL('../test/first-deployment.json.gz', import.meta.url)
const tooOld = { code: 'input/invalid', message: /^the contracts of this network are too old for/ }
const site = (byte: string): string => `0xe30101701220${byte.repeat(32)}`

describe('the first deployment', () => {
  let folder: string
  let anvil: Anvil
  let rpc: Rpc
  let addresses: Addresses
  let follower: Follower
  let people: Wallet[]
  let names: NameTransactions[]
  const file = (name: string): string => join(folder, name)

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-first-'))
    const kept = JSON.parse(gunzipSync(await readFile(fixture)).toString())
    await writeFile(file('addresses.json'), JSON.stringify(kept.addresses))
    await writeFile(file('state.json'), JSON.stringify(kept.state))
    await writeFile(file('registry.bin'), Buffer.from(kept.registry, 'base64'))
    anvil = await startAnvil({ port: 0, stateFile: file('state.json') })
    rpc = createRpc({ url: anvil.url })
    addresses = (await readAddresses(file('addresses.json')))!
    const open = (account: number): Promise<Wallet> =>
      createWallet({ rpc, chainId: 31_337, key: { mnemonic: devnetMnemonic, account } })
    people = await Promise.all([0, 1, 2].map(open))
    names = people.map(wallet => new NameTransactions({ wallet, addresses }))
    follower = await followChain({ rpc, addresses, pollMs: 20, checkpointFile: file('registry.bin') })
  })
  after(async () => {
    await follower.stop()
    await rpc.close()
    await anvil.stop()
    await rm(folder, { recursive: true })
  })

  test('its files open', async () => {
    assert.equal(addresses.format, 1)
    await confirmContracts(rpc, addresses)
    const { registry } = follower
    assert.deepEqual(
      [...registry.names()].map(({ label }) => label),
      ['mysite', 'sold-name'],
    )
    const { owner, delegate, contenthash, zonehash } = registry.lookup('mysite', 0)!
    assert.deepEqual([owner, delegate], [people[0]!.address, people[2]!.address])
    assert.deepEqual([contenthash, zonehash], [site('a1'), site('c3')])
    assert.equal(registry.lookup('sold-name', 0)!.contenthash, `0xe40101701220${'b2'.repeat(32)}`)
    assert.equal(registry.edges()[0]!.owner, people[1]!.address)
    assert.equal(registry.claims()[0]!.name, 'shop.example')
    await follower.caughtUp(30_000)
  })

  test('its names are updated and proven', async () => {
    const [alice, , carol] = names as [NameTransactions, NameTransactions, NameTransactions]
    await carol.setContenthash('mysite', site('d4'))
    await eventually(
      'the update is followed',
      () => follower.registry.lookup('mysite', 0)!.contenthash === site('d4'),
    )
    const { address: registry, codeHash } = addresses.contracts.NameRegistry
    const node = childNode(addresses.suffixNode, 'mysite')
    const headers = createQuorumHeaders({ endpoints: [rpc], depth: 0 })
    const { bytes } = await headers.newest(4e12)
    const { record } = await proveName(rpc, bytes, { registry, codeHash, node })
    assert.deepEqual({ ...record, block: undefined }, { ...(await alice.record('mysite')), block: undefined })
    assert.equal((await nameHistory(rpc, addresses, node, 0)).length, 5)
    assert.equal(await labelOn(rpc, addresses, node), 'mysite')
  })

  test('other changes get one refusal, and nothing is sent', async () => {
    const [alice, bob] = names as [NameTransactions, NameTransactions]
    const nonce = await people[0]!.nonce()
    for (const change of [
      () => alice.register('second'),
      () => alice.transfer('mysite', bob.address),
      () => alice.setDelegate('mysite', bob.address),
      () => alice.setZoneDelegate('mysite', bob.address),
    ])
      await assert.rejects(change, tooOld)
    assert.equal(await people[0]!.nonce(), nonce)
    assert.equal((await claimsOn(rpc, addresses, 'shop.example')).length, 1)
  })

  test('its edges update their entry, leave, and get their stake back', async () => {
    const key = createEdgeKey(0xe1)
    const sign = (bytes: Uint8Array): Uint8Array => fromHex(key.sign(bytes))!
    const [, wallet] = people as [Wallet, Wallet]
    const operator = createEdgeTransactions({ wallet, addresses })
    const place = { peerKey: key.peerKey, address: '127.0.1.9', dnsPort: 53, httpPort: 80, overlayPort: 4001 }
    await operator.registerEdge(place, sign)
    await eventually('the update is followed', () => follower.registry.edges()[0]?.address === '127.0.1.9')
    assert.deepEqual((await edgesOn(rpc, addresses))[0]?.addresses, ['127.0.1.9'])
    await wallet.send(operator.calls.unbond(key.peerKey))
    await eventually('the edge leaves', () => follower.registry.edges().length === 0)
    await rpc.call('evm_increaseTime', [61])
    await rpc.call('evm_mine', [])
    await wallet.send(operator.calls.withdraw(key.peerKey))
    assert.equal((await operator.edgeState(key.peerKey)).owner, undefined)
    await assert.rejects(operator.registerEdge(place, sign), tooOld)
  })

  test('its names are renewed', async () => {
    const { expiresAt } = await names[0]!.record('mysite')
    // The name is paid for the longest term.
    await rpc.call('evm_increaseTime', [2 * 366 * 86_400])
    await rpc.call('evm_mine', [])
    await names[1]!.renew('mysite', 1)
    assert.ok((await names[0]!.record('mysite')).expiresAt > expiresAt)
  })
})
