// Measures the gas of calls of the contracts, each in a transaction of its own, on a new chain. The figures include the
// call data and the 21,000 of every transaction.
//
// The account that registers, and the one that receives with `transfer`, has never owned a name, which costs 22,100
// more than with `transferToHolder`: ERC-721 stores the number of names of each owner. Rent is paid from an allowance,
// and the treasury has a balance. `withoutPayment` leaves out the gas that the token used (`debug_traceTransaction`).

import { Interface, type InterfaceAbi } from 'ethers/abi'
import { childNode } from '../../names/label.ts'
import { parseQuantity } from '../../sync/parse-answers.ts'
import { buyCall, shopAddress, shopCall, shopCreation } from '../wallet/token-shop.ts'
import type { Receipt, Wallet } from '../wallet/wallet.ts'
import { measurePayments, type Send } from './gas-payments.ts'
import { compiled, type Devchain, startDevchain } from './testing-chain.ts'

export interface Cost {
  readonly call: string
  readonly gas: number
  /** Gas excluding the INXT transfer. */
  readonly withoutPayment: number
}

interface Frame {
  readonly to?: string
  readonly gasUsed: string
  readonly calls?: readonly Frame[]
}

export async function createSend(chain: Devchain): Promise<Send> {
  const artifacts = await compiled()
  return (from, to, call, ...values) => {
    const data = new Interface(artifacts[to].abi as unknown as InterfaceAbi).encodeFunctionData(call, values)
    return from.send({ to: chain.addresses.contracts[to]!.address, data })
  }
}

/** Gas of all calls of `token` in a trace. */
function usedBy(token: string, frame: Frame): number {
  if (frame.to?.toLowerCase() === token) return parseQuantity(frame.gasUsed, 'gas')
  return (frame.calls ?? []).reduce((sum, call) => sum + usedBy(token, call), 0)
}

/** `shares` divides the cost among the accounts of one transaction. */
async function costOf(chain: Devchain, call: string, receipt: Receipt, shares: number): Promise<Cost> {
  const trace = await chain.rpc.call('debug_traceTransaction', [
    receipt.transaction,
    { tracer: 'callTracer' },
  ])
  const used = usedBy(chain.addresses.contracts.InxtToken.address, trace as Frame)
  const share = (gas: number): number => Math.round(gas / shares)
  return { call, gas: share(receipt.gasUsed), withoutPayment: share(receipt.gasUsed - used) }
}

const secret = `0x${'5e'.repeat(32)}`
const site = (byte: string): string => `0xe30101701220${byte.repeat(32)}`
const none = '0x'
const edgeKey = `0x${'e2'.repeat(32)}`

type Keep = (call: string, receipt: Promise<Receipt>) => Promise<void>

async function measureNames(chain: Devchain, send: Send, keep: Keep): Promise<void> {
  const [alice, bob, carol] = await Promise.all([0, 1, 2].map(chain.wallet))
  const registrar = new Interface((await compiled()).NameRegistrar.abi as unknown as InterfaceAbi)
  const { address } = chain.addresses.contracts.NameRegistrar
  const commit = async (from: Wallet, words: unknown[]): Promise<Receipt> => {
    const data = registrar.encodeFunctionData('commitmentOf', words)
    return send(from, 'NameRegistrar', 'commit', await from.read({ to: address, data }))
  }
  for (const from of [alice!, bob!]) await send(from, 'InxtToken', 'approve', address, 10n ** 24n)
  const first = ['paidbefore', bob!.address, 1, secret, none]
  await commit(bob!, first)
  await send(bob!, 'NameRegistrar', 'register', ...first)

  const node = childNode(chain.addresses.suffixNode, 'mysite')
  const words = ['mysite', alice!.address, 1, secret, site('a1')]
  await keep('commit', commit(alice!, words))
  await keep('registerWithContent', send(alice!, 'NameRegistrar', 'register', ...words))
  const bare = ['emptysite', bob!.address, 1, secret, none]
  await commit(bob!, bare)
  await keep('register', send(bob!, 'NameRegistrar', 'register', ...bare))
  await keep('renew', send(alice!, 'NameRegistrar', 'renew', 'mysite', 1, alice!.address))
  await keep('setContent', send(alice!, 'NameRegistry', 'setContenthash', node, site('b2')))
  await keep('setZone', send(alice!, 'NameRegistry', 'setZonehash', node, site('c3')))
  await keep('setDelegate', send(alice!, 'NameRegistry', 'setContentDelegate', node, carol!.address))
  await send(alice!, 'NameRegistry', 'setContentDelegate', node, `0x${'00'.repeat(20)}`)
  await keep('storeLabel', send(alice!, 'NameRegistrar', 'storeLabel', 'mysite'))
  const move = [alice!.address, bob!.address, node]
  await keep('transferToHolder', send(alice!, 'NameRegistry', 'transferFrom', ...move))
  const onward = [bob!.address, carol!.address, node]
  await keep('transfer', send(bob!, 'NameRegistry', 'transferFrom', ...onward))
}

async function measureOthers(chain: Devchain, send: Send, keep: Keep): Promise<void> {
  const [alice, bob] = await Promise.all([0, 1].map(chain.wallet))
  const { address } = chain.addresses.contracts.EdgeRegistry
  const endpoint = ['0x7f000101', `0x${'00'.repeat(16)}`, 53, 80, 443, 4001]
  const stake = 10n ** 20n
  for (const from of [alice!, bob!]) await send(from, 'InxtToken', 'approve', address, 10n ** 24n)
  const register = (from: Wallet, key: string): Promise<Receipt> => {
    const words = [key, from.address, from.address, endpoint, stake, [1_700_000_000, `0x${'51'.repeat(64)}`]]
    return send(from, 'EdgeRegistry', 'register', ...words)
  }
  await register(bob!, `0x${'e1'.repeat(32)}`)
  await keep('registerEdge', register(alice!, edgeKey))
  const moved = ['0x7f000102', ...endpoint.slice(1)]
  await keep('setEndpoint', send(alice!, 'EdgeRegistry', 'setEndpoint', edgeKey, alice!.address, moved))
  await keep('unbondEdge', send(alice!, 'EdgeRegistry', 'unbond', edgeKey))
  const site = childNode(chain.addresses.suffixNode, 'mysite')
  await keep('claimDomain', send(alice!, 'DomainClaims', 'claim', 'www.example.com', site))
}

async function measureShop(chain: Devchain, send: Send, keep: Keep): Promise<void> {
  const [alice, seller] = await Promise.all([0, 9].map(chain.wallet))
  const shop = { address: shopAddress(chain.addresses)!, price: 10n ** 15n, stock: 10n ** 20n }
  await keep('createShop', seller!.send(await shopCreation(seller!, chain.addresses)))
  await keep('setShopPrice', seller!.send(shopCall(shop.address, 'setPrice', shop.price)))
  await send(alice!, 'InxtToken', 'transfer', shop.address, shop.stock)
  await keep('buyFromShop', seller!.send(buyCall(shop, 10n ** 18n)))
}

/** Every row of the table in docs/reference/contracts.md. */
export async function measureGas(): Promise<Cost[]> {
  const chain = await startDevchain()
  try {
    const send = await createSend(chain)
    const costs: Cost[] = []
    const keep = async (call: string, receipt: Promise<Receipt>, shares = 1): Promise<void> => {
      costs.push(await costOf(chain, call, await receipt, shares))
    }
    await measureNames(chain, send, keep)
    await measureOthers(chain, send, keep)
    await measurePayments(chain, send, keep, edgeKey)
    await measureShop(chain, send, keep)
    return costs
  } finally {
    await chain.stop()
  }
}
