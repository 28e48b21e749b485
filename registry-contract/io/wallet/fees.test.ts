import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { type Anvil, devnetMnemonic, startAnvil } from '../deployment/anvil.ts'
import { createRpc, type Rpc } from '../json-rpc.ts'
import { estimateGas, guessGas, readGasPrice } from './fees.ts'
import { createWallet } from './wallet.ts'

const call = { to: `0x${'5a'.repeat(20)}`, data: '0x' }
const key = { mnemonic: devnetMnemonic, account: 0 }
let anvil: Anvil
let rpc: Rpc
before(async () => {
  anvil = await startAnvil({ port: 0 })
  rpc = createRpc({ url: anvil.url, timeoutMs: 60_000 })
})
after(async () => {
  await rpc.close()
  await anvil.stop()
})

async function setBlockGas(gas: number): Promise<void> {
  await rpc.call('evm_setBlockGasLimit', [`0x${gas.toString(16)}`])
  await rpc.call('evm_mine', [])
}

/** Every call takes `gas` at this endpoint, which tries no more than 2^24 unless the request has a limit. */
function needing(gas: number): Rpc {
  const request: Rpc['request'] = async (method, params) => {
    if (method !== 'eth_estimateGas') return rpc.request(method, params)
    const limit = Number((params[0] as { gas?: string }).gas ?? 2 ** 24)
    if (gas <= limit) return { result: `0x${gas.toString(16)}` }
    return { refusal: { code: -32_000, message: 'Transaction ran out of gas', data: '0x' } }
  }
  return { ...rpc, request }
}

test('only the gas limit of a block bounds a transaction', async () => {
  await setBlockGas(60_000_000)
  const wallet = await createWallet({ rpc: needing(55_000_000), chainId: 31_337, key })
  assert.equal(await wallet.estimate(call), 55_000_000)
  const { transaction } = await wallet.send(call)
  const sent = (await rpc.call('eth_getTransactionByHash', [transaction])) as { gas: string }
  assert.equal(Number(sent.gas), 60_000_000)
  await assert.rejects(estimateGas(needing(61_000_000), wallet.address, call), /ran out of gas/)
})

test('a guess that is too low does not stop a transaction, and a higher price does', async () => {
  const wallet = await createWallet({ rpc: needing(500_000), chainId: 31_337, key })
  const { max } = await wallet.gasPrice()
  const shown = 21_000n * max
  for (const priceMax of [undefined, 1n]) {
    wallet.limitGasCost(shown, priceMax)
    await assert.rejects(wallet.send(call), { code: 'wallet/refused' })
  }
  wallet.limitGasCost(shown, max)
  assert.match((await wallet.send(call)).transaction, /^0x/)
})

test('a guess grows with the price of storage, and never shrinks', () => {
  assert.deepEqual([guessGas(90_000, 138_000), guessGas(90_000, 30_000)], [270_000, 90_000])
})

test('the price on an OP chain includes the fee of its oracle', async () => {
  assert.equal((await readGasPrice(rpc, 8453)).layer1PerByte, undefined)
  // The code returns seven times its argument.
  await rpc.call('anvil_setCode', [`0x42${'00'.repeat(18)}0f`, '0x60043560070260005260206000f3'])
  assert.equal((await readGasPrice(rpc, 8453)).layer1PerByte, 7n)
  assert.equal((await readGasPrice(rpc, 42_161)).layer1PerByte, undefined)
})
