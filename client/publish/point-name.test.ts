// Two publications at once on Ethereum, which has no conditional change.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually } from '../../base/io/eventually.ts'
import { cidOf, formatCid, rawCodec } from '../../content/dag/cid.ts'
import { type Devchain, startDevchain } from '../../registry-contract/io/deployment/testing-chain.ts'
import { openChain } from '../wallet/chain-access.ts'
import { type Account, contenthashOf, pointName, requireNotReplaced } from './point-name.ts'
import { noPassphrase } from './publication-session.ts'

const version = (number: number) => cidOf(rawCodec, Uint8Array.of(number))

describe('changes of a name that wait for a block', () => {
  let devchain: Devchain
  let account: Account
  before(async () => {
    devchain = await startDevchain()
    const chain = await openChain({
      rpc: devchain.rpc.url,
      addresses: devchain.addresses,
      walletFile: '',
      passphrase: noPassphrase,
      openWallet: () => devchain.wallet(1),
    })
    account = { chain, ...(await chain.openRegistrar()) }
    await account.registrar.register('shop', {})
  })
  after(async () => {
    await account.chain[Symbol.asyncDispose]()
    await devchain.stop()
  })

  async function readSite() {
    const { contenthash } = await account.registrar.record('shop')
    return { label: 'shop', contenthash }
  }

  test('a change that replaces one of an earlier block fails, and says how to restore that', async () => {
    const name = await readSite()
    const send: Account['wallet']['send'] = async call => {
      await pointName(account, name, version(1))
      return account.wallet.send(call)
    }
    await assert.rejects(pointName({ ...account, wallet: { ...account.wallet, send } }, name, version(2)), {
      code: 'publish/conflict',
      hint: `To restore their version: inxt rollback shop ${formatCid(version(1))}`,
    })
  })

  test('a node that lacks the newest change shows no conflict, but a later change does', async () => {
    const { sequence } = await pointName(account, await readSite(), version(5))
    await requireNotReplaced(account, 'shop', version(6), sequence + 1)
    await pointName(account, await readSite(), version(7))
    await assert.rejects(requireNotReplaced(account, 'shop', version(5), sequence), {
      code: 'publish/conflict',
    })
  })

  test('of two changes in one block, only the one that is live succeeds', async () => {
    const [name, nonce] = [await readSite(), await account.wallet.nonce()]
    const arePending = (count: number) =>
      eventually(`${count} transactions wait`, async () => (await account.wallet.nonce()) === nonce + count)
    await devchain.rpc.call('evm_setAutomine', [false])
    const first = assert.rejects(pointName(account, name, version(3)), { code: 'publish/conflict' })
    await arePending(1)
    const second = pointName(account, name, version(4))
    await arePending(2)
    await devchain.rpc.call('evm_mine', [])
    await Promise.all([first, second])
    assert.equal((await readSite()).contenthash, contenthashOf(version(4)))
  })
})
