// Lists of bills behind endpoints that omit events, with the real contracts.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { OpenChain } from '../client/wallet/chain-access.ts'
import { billSourceOf } from '../features/payments/client/verify-bills.ts'
import { publicOverviews } from '../features/payments/public-reads.ts'
import type { Rpc } from '../registry-contract/io/json-rpc.ts'
import { quantity } from '../registry-contract/io/log-reader.ts'
import type { Wallet } from '../registry-contract/io/wallet/wallet.ts'
import { billsOn, termsCall } from '../registry-contract/payments/io/payment-contract.ts'
import { PaymentNetwork, periodS, prices } from './payment-network.ts'

const one = 10n ** 18n
/** Returns whether the answer to request number `turn` for events has those of a block. */
type Keeps = (block: number, turn: number) => boolean

describe('bills are counted against the contract', () => {
  const network = new PaymentNetwork()
  const blocks: number[] = []
  const times: number[] = []
  let owner: Wallet
  let payer: string
  let requests = 0

  before(async () => {
    await network.start(1)
    const { chain, contracts } = network
    const { entry, peerKey, wallet } = network.edges[0]!
    owner = await chain.wallet(5)
    payer = owner.address.toLowerCase()
    await network.registerName('shop', owner)
    await network.send(owner, 'InxtToken', 'approve', contracts.accounts, 100n * one)
    await network.send(owner, 'PaymentAccounts', 'deposit', payer, 100n * one)
    await network.send(owner, 'PaymentAccounts', 'setDailyMax', 10n * one)
    const data = termsCall({ from: 1, pricesMax: prices, caps: new Map([[entry, 9n * one]]) })
    await owner.send({ to: contracts.payments, data })
    for (const amount of [1n, 2n, 3n]) {
      await chain.rpc.call('anvil_mine', [100])
      await network.advance(2)
      const bill = { payer, start: network.now - periodS, end: network.now, amount }
      await wallet.send(contracts.claimCall({ peerKey, owner: wallet.address }, [bill]))
      blocks.push(Number(await chain.rpc.call('eth_blockNumber', [])))
      times.push(network.now)
    }
  })
  after(() => network[Symbol.asyncDispose]())

  function behind(keeps: Keeps, { widthMax = Number.POSITIVE_INFINITY, hasOldState = false } = {}) {
    const { rpc, addresses } = network.chain
    const refuse = (message: string) => ({ refusal: { code: -32_602, message, data: '0x' } })
    requests = 0
    const request: Rpc['request'] = async (method, params) => {
      if (method === 'eth_call' && params[1] !== 'latest' && !hasOldState) return refuse('missing trie node')
      if (method !== 'eth_getLogs') return rpc.request(method, params)
      const turn = requests++
      const { fromBlock, toBlock } = params[0] as Record<string, string>
      if (Number(toBlock) - Number(fromBlock) >= widthMax) return refuse(`limited to a ${widthMax} range`)
      const logs = (await rpc.call(method, params)) as { blockNumber: string }[]
      return { result: logs.filter(({ blockNumber }) => keeps(Number(blockNumber), turn)) }
    }
    const call: Rpc['call'] = async (method, params) => {
      const answer = await request(method, params)
      return 'result' in answer ? answer.result : rpc.call('refused', [])
    }
    return { rpc: { ...rpc, request, call }, addresses, payers: async () => [payer] }
  }
  const amounts = async (...args: Parameters<typeof billsOn>) =>
    (await billsOn(...args)).map(({ amount }) => amount)
  const all: Keeps = () => true

  test('an endpoint that lists all events gives all bills, however narrow its ranges are', async () => {
    for (const wanted of [{}, { payer }, { entry: network.edges[0]!.entry }])
      for (const widthMax of [10, 1000])
        assert.deepEqual(await amounts(behind(all, { widthMax }), wanted), [1n, 2n, 3n])
    const source = billSourceOf({ ...network.chain, edges: [] } as unknown as OpenChain)
    assert.ok(new Set(await source.payers()).has(payer))
  })

  test('any omitted bill is a failure, or a notice where a part is accepted', async () => {
    const faults: Keeps[] = [
      () => false,
      block => block >= blocks[1]!,
      block => block < blocks[2]!,
      block => block !== blocks[1],
      // A load balancer sends the request for charges or that for bills to a node without old events.
      (block, turn) => turn % 2 === 0 || block >= blocks[2]!,
      (block, turn) => turn % 2 === 1 || block >= blocks[2]!,
    ]
    for (const keeps of faults) {
      for (const wanted of [{}, { payer }])
        await assert.rejects(billsOn(behind(keeps), wanted), {
          code: 'chain/unreachable',
          message: /Bills may be missing/,
        })
      const notices: string[] = []
      await billsOn({ ...behind(keeps), onMissing: text => notices.push(text) }, { payer })
      assert.equal(notices.length, 1)
      const page = publicOverviews({ ...behind(keeps), registeredEdges: assert.fail })
      assert.match(`${(await page.account(payer, network.now)).missingBills}`, /Bills may be missing/)
    }
    const page = publicOverviews({ ...behind(all), registeredEdges: assert.fail })
    assert.equal((await page.account(payer, network.now)).missingBills, undefined)
  })

  test('events before the wanted time are not needed', async () => {
    const since = times[1]! + 3600
    assert.deepEqual(
      await amounts(
        behind(block => block >= blocks[1]!),
        { payer, since },
      ),
      [2n, 3n],
    )
    await assert.rejects(
      billsOn(
        behind(block => block >= blocks[2]!),
        { payer, since },
      ),
      /Bills may be missing/,
    )
    assert.deepEqual(
      await amounts(
        behind(() => false),
        { payer, since: times[2]! + 3600 },
      ),
      [],
    )
    assert.deepEqual(
      await amounts(
        behind(() => false),
        { payer: `0x${'12'.repeat(20)}` },
      ),
      [],
    )
    assert.equal(requests, 2)
  })

  test('old state ends the search for an event that lies far before the wanted time', async () => {
    const { rpc } = network.chain
    const { timestamp } = (await rpc.call('eth_getBlockByNumber', [quantity(blocks[2]! - 3), false])) as {
      timestamp: string
    }
    const source = behind(all, { widthMax: 2, hasOldState: true })
    assert.deepEqual(await amounts(source, { payer, since: Number(timestamp) }), [3n])
    assert.ok(requests < 30, `${requests}`)
  })
})
