import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Wallet as Key } from 'ethers/wallet'
import type { Rpc } from '../json-rpc.ts'
import { createExternalWallet, WalletError } from './external-wallet.ts'
import type { Wallet } from './wallet.ts'

const key = new Key(`0x${'17'.repeat(32)}`)
const chain = { name: 'INXT .inxt', url: 'http://127.0.0.1:8545' }
const rpc = { host: 'test', request: async () => ({ result: '0x5208' }) } as unknown as Rpc
const call = { to: `0x${'5a'.repeat(20)}`, data: '0x' }

type Answers = Readonly<Record<string, (params: readonly unknown[]) => unknown>>

/** A wallet on chain 5 that answers as given; others of its methods do not exist. */
function walletWith(answers: Answers, asked: string[] = []): Wallet {
  return createExternalWallet({
    rpc,
    chainId: 5,
    address: key.address,
    chain,
    async request(method, params) {
      asked.push(method)
      const answer = answers[method]
      if (answer === undefined) throw new WalletError(4200, `${method} is not supported`)
      return answer(params)
    },
  })
}

const refuse = (code: number) => (): never => {
  throw new WalletError(code, 'no')
}

test('a text signed by the own account is accepted, and one of another account is not', async () => {
  const signed = walletWith({ personal_sign: () => key.signMessage('hello') })
  assert.equal(await signed.sign('hello'), await key.signMessage('hello'))
  const other = new Key(`0x${'18'.repeat(32)}`)
  const foreign = walletWith({ personal_sign: () => other.signMessage('hello') })
  await assert.rejects(foreign.sign('hello'), {
    code: 'wallet/refused',
    message: /The wallet signed with 0x/,
  })
})

test('what its owner rejects is refused', async () => {
  const wallet = walletWith({ personal_sign: refuse(4001), eth_chainId: () => '0x5' })
  await assert.rejects(wallet.sign('hello'), { code: 'wallet/refused', message: /rejected in the wallet/ })
})

test('a wallet on another network is asked to change it, and sends nothing if it does not', async () => {
  const asked: string[] = []
  const answers = { eth_chainId: () => '0x1', wallet_switchEthereumChain: refuse(4902) }
  const wallet = walletWith({ ...answers, wallet_addEthereumChain: () => null }, asked)
  await assert.rejects(wallet.send(call), {
    code: 'wallet/refused',
    message: /a different network than INXT/,
  })
  const requests = ['wallet_switchEthereumChain', 'wallet_addEthereumChain']
  assert.deepEqual(asked, ['eth_chainId', ...requests, 'eth_chainId'])
})

test('the chain is offered for adding after every error but a rejection by the owner', async () => {
  for (const code of [4902, -32603, 4001]) {
    const asked: string[] = []
    const wallet = walletWith({ eth_chainId: () => '0x1', wallet_switchEthereumChain: refuse(code) }, asked)
    await assert.rejects(wallet.send(call), { code: 'wallet/refused' })
    assert.equal(asked.includes('wallet_addEthereumChain'), code !== 4001, `${code}`)
  }
})

test('a wallet on another network changes it before it signs typed data', async () => {
  const text = { domain: { chainId: 5 }, types: { Note: [{ name: 'a', type: 'uint8' }] }, message: { a: 1 } }
  const signature = await key.signTypedData(text.domain, text.types, text.message)
  let selected = '0x1'
  const wallet = walletWith({
    eth_chainId: () => selected,
    wallet_switchEthereumChain: () => (selected = '0x5'),
    eth_signTypedData_v4: () => (selected === '0x5' ? signature : refuse(-32603)()),
  })
  assert.equal(await wallet.signTyped(text), signature)
})
