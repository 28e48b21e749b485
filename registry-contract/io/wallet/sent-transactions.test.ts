import assert from 'node:assert/strict'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { isFault } from '../../../base/fault.ts'
import { eventually } from '../../../base/io/eventually.ts'
import { type Anvil, devnetMnemonic, startAnvil } from '../deployment/anvil.ts'
import { createRpc, type Rpc } from '../json-rpc.ts'
import { createWallet, type Wallet, type WalletOptions } from './wallet.ts'

const recipient = `0x${'5a'.repeat(20)}`
const call = { to: recipient, data: '0x', value: '0x64' }

/** Blocks come when the test mines them. */
describe('a chain that takes its time', () => {
  let anvil: Anvil
  let rpc: Rpc
  let folder: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-sent-'))
    anvil = await startAnvil({ port: 0 })
    rpc = createRpc({ url: anvil.url })
    await rpc.call('evm_setAutomine', [false])
  })
  after(async () => {
    await rpc.close()
    await anvil.stop()
    await rm(folder, { recursive: true })
  })
  const open = (options: Partial<WalletOptions> = {}): Promise<Wallet> =>
    createWallet({
      rpc,
      chainId: 31_337,
      key: { mnemonic: devnetMnemonic, account: 3 },
      sentFolder: folder,
      ...options,
    })
  const mine = (): Promise<unknown> => rpc.call('evm_mine', [])
  const received = async (): Promise<number> =>
    Number(await rpc.call('eth_getBalance', [recipient, 'latest']))

  const countOf = async (block: 'latest' | 'pending'): Promise<number> =>
    Number(await rpc.call('eth_getTransactionCount', [(await open()).address, block]))
  const mined = (): Promise<number> => countOf('latest')
  const arePending = (count: number): Promise<void> =>
    eventually(`${count} transactions are sent`, async () => (await countOf('pending')) === count)

  test('an interrupted payment is found again, and paid once', async () => {
    const first = await open({ receiptDeadlineMs: 1 })
    await assert.rejects(
      first.send(call),
      error => isFault(error, 'chain/unreachable') && /again/.test(error.hint),
    )
    const second = (await open()).send(call)
    await mine()
    await second
    assert.equal(await received(), 100)
    assert.deepEqual(await readdir(folder), [])
    // The same payment in a later run is another one.
    const third = (await open()).send(call)
    await arePending(2)
    await mine()
    await third
    assert.equal(await received(), 200)
  })

  test('a wallet that keeps no transactions does not promise to find one again', async () => {
    const forgetful = await open({ sentFolder: undefined, receiptDeadlineMs: 1 })
    await assert.rejects(
      forgetful.send({ to: recipient, data: '0x' }),
      error => isFault(error, 'chain/unreachable') && /Look at the transaction/.test(error.hint),
    )
    await mine()
  })

  test('a change that a later one replaced is sent again', async () => {
    const calls = ['0x0a', '0x0b'].map(data => ({ to: recipient, data }))
    const [first, second] = [calls[0]!, calls[1]!]
    const interrupted = await open({ receiptDeadlineMs: 1 })
    await assert.rejects(interrupted.send(first))
    const sent = (await open()).send(second)
    await arePending((await mined()) + 2)
    await mine()
    const before = await sent
    const again = (await open()).send(first)
    await arePending((await mined()) + 1)
    await mine()
    assert((await again).blockNumber > before.blockNumber)
  })

  test('a payment that another wallet sped up is paid once, and one that it cancelled is not paid', async () => {
    const rows: [what: string, by: { to: string; value?: string }, gwei: number, paid: number][] = [
      ['sped up', call, 100, 100],
      ['cancelled', { to: (await open()).address }, 500, 0],
    ]
    for (const [what, by, gwei, paid] of rows) {
      const before = await received()
      const nonce = await mined()
      const wallet = await open({ checkMs: 50 })
      const sent = wallet.send(call).then(
        () => 100,
        error => (isFault(error, 'wallet/replaced') ? 0 : error),
      )
      await arePending(nonce + 1)
      const gasPrice = `0x${(gwei * 1e9).toString(16)}`
      const fields = { from: wallet.address, nonce: `0x${nonce.toString(16)}`, gasPrice, ...by }
      await rpc.call('eth_sendTransaction', [fields])
      await mine()
      assert.equal(await sent, paid, what)
      assert.equal((await received()) - before, paid, what)
      assert.deepEqual(await readdir(folder), [])
    }
  })

  test('an endpoint that calls a new transaction known has accepted it', async () => {
    const before = await received()
    const odd: Rpc = {
      ...rpc,
      async request(method, params) {
        const answer = await rpc.request(method, params)
        if (method !== 'eth_sendRawTransaction') return answer
        await mine()
        return { refusal: { code: -32_000, message: 'already known', data: '0x' } }
      },
    }
    await (await open({ rpc: odd })).send(call)
    assert.equal(await received(), before + 100)
  })
})
