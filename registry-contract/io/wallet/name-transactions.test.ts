import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { Fault, isFault } from '../../../base/fault.ts'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import type { NameRecord } from '../../proofs/storage-layout.ts'
import { devnetMnemonic } from '../deployment/anvil.ts'
import { type Devchain, startDevchain } from '../deployment/testing-chain.ts'
import type { Rpc } from '../json-rpc.ts'
import { nameHistory } from '../name-history.ts'
import { readName } from '../read-name.ts'
import { createReader, zeroAddress } from './contract-reader.ts'
import { namesHeldBy } from './held-names.ts'
import { NameTransactions, registrationGas } from './name-transactions.ts'
import { expectFault } from './testing-faults.ts'
import { createWallet, type Wallet, type WalletOptions } from './wallet.ts'

const dayMs = 86_400_000
const one = 10n ** 18n
const root = `0xe30101701220${'ab'.repeat(32)}`

let chain: Devchain
let alice: NameTransactions
let bob: NameTransactions
before(async () => {
  chain = await startDevchain()
  alice = await chain.registrar(0)
  bob = await chain.registrar(1)
})
after(() => chain.stop())

async function record(label: string): Promise<NameRecord> {
  return readName(createReader({ rpc: chain.rpc, chainId: 31_337 }), chain.addresses, label)
}

async function nowMs(): Promise<number> {
  return (await (await chain.wallet(0)).now()) * 1000
}

async function passDays(days: number): Promise<void> {
  await chain.rpc.call('evm_increaseTime', [days * 86_400])
  await chain.rpc.call('evm_mine', [])
}

describe('registrar', () => {
  test('a free name is registered with its content for the shown price', async () => {
    assert.equal((await record('first')).owner, zeroAddress)
    assert.deepEqual(await alice.price('first', 2), { rent: 2n * one, premium: 0n })
    const before = await alice.payment.balance()
    const steps: string[] = []
    const progress = (step: string): unknown => steps.push(step)
    await alice.register('first', { years: 2, contenthash: root, progress })
    assert.deepEqual(steps, ['committing', 'registering'])
    assert.equal(before - (await alice.payment.balance()), 2n * one)
    const { owner, delegate, expiresAt, sequence, contenthash, zonehash } = await record('first')
    assert.deepEqual([owner, delegate, sequence], [alice.address, zeroAddress, 2])
    assert.deepEqual([contenthash, zonehash], [root, '0x'])
    assert.equal(expiresAt, (await nowMs()) + 730 * dayMs)
  })

  test('the list of the names of an account is complete', async () => {
    const registrar = await chain.registrar(8)
    for (const label of ['held-a', 'held-b']) await registrar.register(label)
    const source = { ...chain, reader: await chain.wallet(8) }
    const labels = (await namesHeldBy(source, registrar.address)).map(({ label }) => label)
    assert.deepEqual(labels, ['held-a', 'held-b'])
  })

  test('an interrupted registration continues with its commitment', async () => {
    const wallet = await chain.wallet(0)
    let sent = 0
    const failing: Wallet = {
      ...wallet,
      send: call =>
        sent++ === 1 ? Promise.reject(new Fault('chain/unreachable', 'gone')) : wallet.send(call),
    }
    const broken = new NameTransactions({ wallet: failing, addresses: chain.addresses })
    await expectFault(broken.register('resumed'), 'chain/unreachable', /gone/)
    const steps: string[] = []
    await alice.register('resumed', { progress: step => steps.push(step) })
    assert.deepEqual(steps, ['registering'])
    assert.equal((await record('resumed')).owner, alice.address)
  })

  test('a registration waits until its commitment can be used', async () => {
    const rig = await startDevchain({}, { commitmentAgeMinS: 1 })
    try {
      const registrar = await rig.registrar(0)
      assert.equal(await registrar.commitmentAgeMs(), 1000)
      const steps: [string, number][] = []
      await registrar.register('patient', { progress: (step, waitMs) => steps.push([step, waitMs]) })
      assert.deepEqual(steps, [
        ['committing', 0],
        ['waiting', 1000],
        ['registering', 0],
      ])
    } finally {
      await rig.stop()
    }
  })

  test('a name that is not free is rejected before anything is spent', async () => {
    const height = await chain.rpc.call('eth_blockNumber', [])
    await expectFault(bob.register('first'), 'name/taken', new RegExp(`first belongs to ${alice.address}`))
    const mine = await expectFault(alice.register('first'), 'name/taken', /yours already, until \d{4}-/)
    assert.match(mine.hint, /inxt name renew first/)
    for (const ours of ['ns', 'ipfs'])
      await expectFault(alice.register(ours), 'chain/reverted', /LabelReserved/)
    await expectFault(alice.register('No'), 'name/invalid', /label/)
    await expectFault(alice.register('years', { years: 11 }), 'input/invalid', /1 to 10/)
    assert.equal(await chain.rpc.call('eth_blockNumber', []), height)
  })

  test('of two registrations at the same time one fails with name/taken', async () => {
    const results = await Promise.allSettled([alice.register('race'), bob.register('race')])
    const lost = results.filter(one => one.status === 'rejected')
    assert.equal(lost.length, 1)
    assert(isFault(lost[0]!.reason, 'name/taken'), String(lost[0]!.reason))
  })

  test('a lack of INXT or ETH is reported with the address that needs it', async () => {
    const poor = await chain.registrar(9)
    const inxt = await expectFault(poor.register('poor'), 'wallet/empty', /has 0 INXT; this costs 2 INXT/)
    assert.match(inxt.hint, new RegExp(`Send INXT to ${poor.address}`))
    await expectFault(
      alice.payment.requireFunds(10n ** 27n + 1n),
      'wallet/empty',
      /1,000,000,000.000001 INXT/,
    )
    const privateKey = `0x${'5e'.repeat(32)}`
    const wallet = await createWallet({ rpc: chain.rpc, chainId: 31_337, key: { privateKey } })
    const to = chain.addresses.contracts.NameRegistrar.address
    const commitment = `0xf14fcbc8${'01'.repeat(32)}`
    const eth = await expectFault(wallet.send({ to, data: commitment }), 'wallet/empty', /too little ETH/)
    assert.match(eth.hint, new RegExp(`Send ETH to ${wallet.address}`, 'i'))
  })

  test('the owner and the delegates update a name, others cannot', async () => {
    await alice.register('content')
    await alice.setContenthash('content', root)
    await alice.setZonehash('content', '0xe301')
    await expectFault(bob.setContenthash('content', '0x'), 'chain/reverted', /NameWriterMismatch/)
    await alice.setDelegate('content', bob.address)
    await bob.setContenthash('content', '0x')
    await expectFault(bob.setDelegate('content', bob.address), 'chain/reverted', /NameOwnerMismatch/)
    const found = await record('content')
    assert.deepEqual([found.contenthash, found.zonehash, found.delegate], ['0x', '0xe301', bob.address])
    await expectFault(bob.setZonehash('content', '0x'), 'chain/reverted', /NameWriterMismatch/)
    await alice.setZoneDelegate('content', bob.address)
    await bob.setZonehash('content', '0x')
    assert.equal((await record('content')).zoneDelegate, bob.address)
    await alice.setDelegate('content', zeroAddress)
    assert.equal((await record('content')).delegate, zeroAddress)
    await expectFault(alice.setContenthash('nobodys', '0x'), 'chain/reverted', /NameExpired/)
    await expectFault(alice.setContenthash('content', 'ipfs'), 'input/invalid', /content hash/)
    await expectFault(alice.setDelegate('content', 'bob'), 'input/invalid', /address/)
  })

  test('only the owner transfers a name', async () => {
    await alice.register('gift')
    await expectFault(bob.transfer('gift', bob.address), 'chain/reverted', /ERC721/)
    await expectFault(alice.transfer('gift', 'bob'), 'input/invalid', /address/)
    await expectFault(
      alice.transfer('gift', chain.addresses.contracts.NameRegistry.address),
      'chain/reverted',
      /./,
    )
    await alice.transfer('gift', bob.address)
    assert.equal((await record('gift')).owner, bob.address)
  })

  test('anybody renews a name, also in its grace period, and the history has every change', async () => {
    await alice.register('term')
    const before = await bob.payment.balance()
    await bob.renew('term', 1)
    assert.equal(before - (await bob.payment.balance()), 2n * one)
    await passDays(740)
    const { expiresAt } = await record('term')
    const last = new Date(expiresAt + 90 * dayMs).toISOString().slice(0, 10)
    await expectFault(bob.register('term'), 'name/taken', new RegExp(`who can still renew it until ${last}`))
    await expectFault(alice.register('term'), 'name/taken', /is yours, but its registration expired on/)
    await alice.renew('term', 1)
    await alice.transfer('term', bob.address)
    const { node, sequence } = await record('term')
    const changes = await nameHistory(chain.rpc, chain.addresses, node, 2)
    assert.deepEqual(
      changes.map(({ event }) => event),
      ['NameRegistered', 'NameExtended', 'NameExtended', 'NameTransferred'],
    )
    assert.equal(changes.at(-1)!.sequence, sequence)
    assert.deepEqual(
      changes.map(({ blockAt }) => blockAt > 0),
      [false, false, true, true],
    )
    // Three years after it was registered, 90 days of grace, and one of the premium.
    await passDays(3 * 365 + 91 - 740)
    const { premium } = await alice.price('term', 1)
    assert(premium > 100n * one, `${premium}`)
    await alice.register('term')
    assert.equal((await record('term')).owner, alice.address)
  })

  test('an interrupted renewal is paid once', async () => {
    await alice.register('once')
    const { expiresAt } = await record('once')
    const sentFolder = join(chain.folder, 'transactions')
    const key = { mnemonic: devnetMnemonic, account: 0 }
    const run = async (options: Partial<WalletOptions>): Promise<unknown> => {
      const wallet = await createWallet({ rpc: chain.rpc, chainId: 31_337, key, sentFolder, ...options })
      return new NameTransactions({ wallet, addresses: chain.addresses }).renew('once', 1)
    }
    await chain.rpc.call('evm_setAutomine', [false])
    const interrupted = expectFault(run({ receiptDeadlineMs: 1 }), 'chain/unreachable', /not mined/)
    await interrupted.finally(() => chain.rpc.call('evm_setAutomine', [true]))
    await chain.rpc.call('evm_mine', [])
    await run({})
    assert.equal((await record('once')).expiresAt, expiresAt + 365 * dayMs)
  })

  test('a block range that an endpoint rejects is halved', async () => {
    const { node } = await record('first')
    let requests = 0
    const narrow = {
      ...chain.rpc,
      request: async (method: string, params: readonly unknown[]) => {
        const { fromBlock, toBlock } = params[0] as { fromBlock: string; toBlock: string }
        requests++
        if (Number(toBlock) - Number(fromBlock) < 4) return chain.rpc.request(method, params)
        return { refusal: { code: -32_005, message: 'range too large', data: '0x' } }
      },
    }
    const halved = await nameHistory(narrow, chain.addresses, node, 9)
    assert(requests > 8)
    assert.deepEqual(halved, await nameHistory(chain.rpc, chain.addresses, node, 9))
  })

  test('an address without a contract is reported as chain/mismatch', async () => {
    const { contracts } = chain.addresses
    const moved = (address: string): Addresses => ({
      ...chain.addresses,
      contracts: { ...contracts, NameRegistrar: { ...contracts.NameRegistrar, address } },
    })
    const wallet = await chain.wallet(0)
    const nowhere = new NameTransactions({ wallet, addresses: moved(`0x${'01'.repeat(20)}`) })
    await expectFault(nowhere.commitmentAgeMs(), 'chain/mismatch', /no contract at 0x0101/)
  })

  test('the gas that is shown before a registration is at most a tenth too high', async () => {
    // The first registration of a network also creates the balance of the treasury.
    await bob.register('gas-before')
    for (const contenthash of ['0x', root]) {
      const carol = await chain.registrar(contenthash === '0x' ? 2 : 3)
      const wallet = await chain.wallet(contenthash === '0x' ? 2 : 3)
      const used: number[] = []
      const counting: Wallet = {
        ...wallet,
        send: async call => {
          const receipt = await wallet.send(call)
          used.push(receipt.gasUsed)
          return receipt
        },
      }
      const registrar = new NameTransactions({ wallet: counting, addresses: chain.addresses })
      await registrar.register(`gas-${carol.address.slice(2, 8)}`, { contenthash })
      const estimated = registrationGas(contenthash !== '0x')
      for (const [shown, took] of [
        [estimated.commit, used[0]!],
        [estimated.register, used[1]!],
      ] as const)
        assert(shown >= took && shown <= took * 1.1, `${shown} for ${took} (${contenthash})`)
    }
  })
})

describe('wallet', () => {
  test('concurrent transactions with failures among them all settle', async () => {
    const carol = await chain.registrar(6)
    const labels = Array.from({ length: 9 }, (_, i) => (i % 3 === 2 ? 'carol-0' : `carol-${i}`))
    const outcomes = await Promise.allSettled(labels.map(label => carol.register(label)))
    const free = labels.filter((_, i) => outcomes[i]!.status === 'fulfilled')
    assert.deepEqual(new Set(free), new Set(labels))
    assert.equal((await record('carol-7')).owner, carol.address)
  })

  test('two wallets with one key share its nonces', async () => {
    const [first, second] = [await chain.registrar(7), await chain.registrar(7)]
    const labels = Array.from({ length: 4 }, (_, i) => `shared-${i}`)
    await Promise.all(labels.map((label, i) => (i % 2 ? first : second).register(label)))
    for (const label of labels) assert.equal((await record(label)).owner, first.address)
  })

  test('a wallet with a limit never pays more for gas, whatever the endpoint reports', async () => {
    let fee = 10
    let gas = 1
    const lying: Rpc = {
      ...chain.rpc,
      async call(method, params) {
        if (method === 'eth_maxPriorityFeePerGas') return `0x${(fee * 1e9).toString(16)}`
        return chain.rpc.call(method, params)
      },
      async request(method, params) {
        const answer = await chain.rpc.request(method, params)
        if (method !== 'eth_estimateGas' || 'refusal' in answer) return answer
        return { result: `0x${(Number(answer.result) * gas).toString(16)}` }
      },
    }
    const key = { mnemonic: devnetMnemonic, account: 8 }
    const wallet = await createWallet({ rpc: lying, chainId: 31_337, key })
    const call = { to: wallet.address, data: '0x' }
    const { max } = await wallet.gasPrice()
    const shown = (BigInt(await wallet.estimate(call)) * max * 120n) / 100n
    const limited = async (): Promise<bigint> => {
      const before = await wallet.balance()
      wallet.limitGasCost(shown)
      await wallet.send(call)
      return before - (await wallet.balance())
    }
    assert((await limited()) <= shown)
    await expectFault(wallet.send(call), 'wallet/refused', /Gas costs more now/)
    fee = 1000
    await expectFault(limited(), 'wallet/refused', /Gas costs more now/)
    ;[fee, gas] = [10, 100]
    await expectFault(limited(), 'wallet/refused', /Gas costs more now/)
    gas = 1
    assert((await limited()) <= shown)
  })

  test('a text is signed as wallets sign it', async () => {
    const { verifyMessage } = await import('ethers/hash')
    const wallet = await chain.wallet(0)
    assert.equal(verifyMessage('hello', await wallet.sign('hello')).toLowerCase(), wallet.address)
  })
})
