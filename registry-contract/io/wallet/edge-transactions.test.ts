import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { Interface } from 'ethers/abi'
import { fromHex } from '../../../base/bytes.ts'
import { eventually } from '../../../base/io/eventually.ts'
import { createEdgeKey } from '../../names/testing-edge-keys.ts'
import { createChain } from '../chain-endpoint.ts'
import { type Devchain, startDevchain } from '../deployment/testing-chain.ts'
import { followChain } from '../follow-chain.ts'
import { EdgeSnapshots } from '../registry-from-edge.ts'
import { createEdgeTransactions, type EdgeTransactions, signOwner } from './edge-transactions.ts'
import { expectFault } from './testing-faults.ts'
import type { Wallet } from './wallet.ts'

const one = 10n ** 18n

describe('operator', () => {
  const key = createEdgeKey(0xe1)
  const { peerKey } = key
  const sign = (bytes: Uint8Array): Uint8Array => fromHex(key.sign(bytes))!
  const place = { peerKey, address: '127.0.1.1', dnsPort: 5300, httpPort: 8080, overlayPort: 9000 }
  let chain: Devchain
  let operator: EdgeTransactions
  let wallet: Wallet
  before(async () => {
    chain = await startDevchain()
    operator = await chain.operator(4)
    wallet = await chain.wallet(4)
  })
  after(() => chain.stop())

  test('an edge registers with a stake, updates its entry, raises its stake, leaves and returns', async () => {
    const balance = async (): Promise<bigint> => (await chain.registrar(4)).payment.balance()
    const before = await balance()
    assert.deepEqual(await operator.edgeState(peerKey), { owner: undefined, stake: 0n, withdrawableAt: 0 })
    await operator.registerEdge(place, sign)
    const least = await operator.stakeMin()
    assert.equal((await operator.edgeState(peerKey)).stake, least)
    await operator.registerEdge({ ...place, httpPort: 80 }, sign)
    await operator.registerEdge(place, sign, least + one)
    assert.deepEqual(await operator.edgeState(peerKey), {
      owner: operator.address,
      stake: least + one,
      withdrawableAt: 0,
    })
    assert.equal(before - (await balance()), least + one)
    await wallet.send(operator.calls.unbond(peerKey))
    await expectFault(operator.registerEdge(place, sign), 'chain/edge-left', /has left/)
    await wallet.send(operator.calls.rebond(peerKey))
    await operator.registerEdge(place, sign)
    await wallet.send(operator.calls.unbond(peerKey))
    await expectFault(wallet.send(operator.calls.withdraw(peerKey)), 'chain/reverted', /EdgeBonded/)
    await chain.rpc.call('evm_increaseTime', [86_400])
    await chain.rpc.call('evm_mine', [])
    await wallet.send(operator.calls.withdraw(peerKey))
    assert.equal(await balance(), before)
    assert.equal((await operator.edgeState(peerKey)).owner, undefined)
  })

  test('with a cold owner the key on the server updates the endpoint only', async () => {
    const owner = await chain.operator(5)
    const ownerWallet = await chain.wallet(5)
    const { addresses } = chain
    const server = createEdgeTransactions({ wallet, addresses, owner: owner.address })
    await expectFault(server.registerEdge(place, sign), 'input/invalid', /has not registered this edge/)
    const proof = await signOwner(addresses, owner.address, 1_700_000_000, sign)
    await owner.registerFor(place, wallet.address, proof)
    await server.registerEdge({ ...place, httpPort: 81 }, sign)
    await expectFault(wallet.send(server.calls.unbond(peerKey)), 'chain/reverted', /EdgeUnknown/)
    assert.equal((await owner.edgeState(peerKey)).owner, owner.address)
    await ownerWallet.send(owner.calls.unbond(peerKey))
  })

  test('an invalid entry is rejected before anything is sent', async () => {
    const rows: [object, RegExp][] = [
      [{ address: '1.2.3' }, /IPv4/],
      [{ dnsPort: 65_536 }, /port/],
      [{ peerKey: '0x12' }, /peer key/],
    ]
    for (const [harm, says] of rows)
      await expectFault(operator.registerEdge({ ...place, ...harm }, sign), 'input/invalid', says)
    await expectFault(
      operator.registerEdge({ ...place, dnsPort: 0 }, sign),
      'chain/reverted',
      /EdgeEndpointInvalid/,
    )
    const poor = await chain.operator(9)
    await expectFault(poor.registerEdge(place, sign), 'wallet/empty', /has 0 INXT; this costs 100 INXT/)
  })

  test('the registry of another edge cannot bring back an edge that has left', async () => {
    const { rpc, addresses } = chain
    const left = createEdgeKey(0xe3)
    await operator.registerEdge({ ...place, peerKey: left.peerKey }, bytes => fromHex(left.sign(bytes))!)
    const follower = await followChain({ rpc, addresses })
    await follower.caughtUp(30_000)
    await follower.stop()
    const draft = follower.registry.draft()
    draft.restore(Buffer.concat([...follower.registry.checkpoint()]))
    const snapshots = new EdgeSnapshots({ endpoints: [rpc], addresses, edges: [] })
    const isTrue = async () => snapshots.isTrue(draft, (await createChain(rpc).block('latest'))!, draft)
    assert.equal(await isTrue(), true)
    await wallet.send(operator.calls.unbond(left.peerKey))
    assert.equal(await isTrue(), false)
  })

  test('a stake that was taken is not paid again', async () => {
    const taken = createEdgeKey(0xe2)
    const other = { ...place, peerKey: taken.peerKey }
    const signOther = (bytes: Uint8Array): Uint8Array => fromHex(taken.sign(bytes))!
    await operator.registerEdge(other, signOther)
    const { SlashPolicy, EdgeRegistry } = chain.addresses.contracts
    const calls = new Interface(['function slash(bytes32, address, uint96, address, uint96)'])
    const words = [other.peerKey, wallet.address, await operator.stakeMin(), wallet.address, 0]
    const data = calls.encodeFunctionData('slash', words)
    await chain.rpc.call('anvil_impersonateAccount', [SlashPolicy.address])
    await chain.rpc.call('anvil_setBalance', [SlashPolicy.address, '0xde0b6b3a7640000'])
    const hash = await chain.rpc.call('eth_sendTransaction', [
      { from: SlashPolicy.address, to: EdgeRegistry.address, data },
    ])
    // While Anvil mines a block, a read can see its changes, and the next one miss them.
    await eventually('the block is mined', () => chain.rpc.call('eth_getTransactionReceipt', [hash]))
    assert.equal((await operator.edgeState(other.peerKey)).stake, 0n)
    await expectFault(
      operator.registerEdge(other, signOther),
      'wallet/refused',
      /stake of this edge was slashed/,
    )
  })
})
