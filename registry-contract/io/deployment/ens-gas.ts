// Gas of the same calls on the contracts of the Ethereum Name Service, measured on the same kind of chain.
//
// The newer package, @ensdomains/ens-contracts, has no version in the npm registry. These contracts are the ones that
// register names under .eth since 2020 (`ETHRegistrarController` and `PublicResolver`).

import { createRequire } from 'node:module'
import { Interface, type InterfaceAbi } from 'ethers/abi'
import { id } from 'ethers/hash'
import { devnetChainId } from '../../deployment/known-chains.ts'
import { childNode } from '../../names/label.ts'
import { createRpc } from '../json-rpc.ts'
import { createWallet, type Wallet } from '../wallet/wallet.ts'
import { devnetMnemonic, startAnvil } from './anvil.ts'

interface Artifact {
  readonly abi: InterfaceAbi
  readonly bytecode: string
}

interface Contract {
  readonly address: string
  readonly calls: Interface
}

const load = createRequire(import.meta.url)
const artifactOf = (name: string): Artifact =>
  load(`@ensdomains/ethregistrar/build/contracts/${name}.json`) as Artifact

const rootNode = `0x${'00'.repeat(32)}`
const ethNode = childNode(rootNode, 'eth')
const secret = `0x${'5e'.repeat(32)}`
const site = (byte: string): string => `0xe30101701220${byte.repeat(32)}`
const yearS = 365 * 86_400
const dayS = 86_400
const ether = '0xde0b6b3a7640000'

async function create(from: Wallet, name: string, ...values: unknown[]): Promise<Contract> {
  const { abi, bytecode } = artifactOf(name)
  const calls = new Interface(abi)
  const { contract } = await from.send({ data: bytecode + calls.encodeDeploy(values).slice(2) })
  return { address: contract!, calls }
}

/** Returns the gas. */
async function send(
  from: Wallet,
  { address, calls }: Contract,
  call: string,
  values: unknown[],
  value = '0x0',
): Promise<number> {
  const data = calls.encodeFunctionData(call, values)
  return (await from.send({ to: address, data, value })).gasUsed
}

/** Gas by the names of the calls in gas.ts. */
export async function measureEnsGas(): Promise<Map<string, number>> {
  const anvil = await startAnvil({ port: 0 })
  const rpc = createRpc({ url: anvil.url })
  try {
    const open = (account: number): Promise<Wallet> =>
      createWallet({ rpc, chainId: devnetChainId, key: { mnemonic: devnetMnemonic, account } })
    return await measure(await Promise.all([0, 1, 2, 3].map(open)))
  } finally {
    await rpc.close()
    await anvil.stop()
  }
}

async function deployEns(from: Wallet): Promise<Record<'registrar' | 'controller' | 'resolver', Contract>> {
  const registry = await create(from, 'ENSRegistry')
  const registrar = await create(from, 'BaseRegistrarImplementation', registry.address, ethNode)
  const dollar = await create(from, 'DummyOracle', 10n ** 8n)
  const prices = await create(from, 'StablePriceOracle', dollar.address, [0, 0, 0, 0, 1])
  const terms = [registrar.address, prices.address, 0, dayS]
  const controller = await create(from, 'ETHRegistrarController', ...terms)
  const resolver = await create(from, 'PublicResolver', registry.address)
  await send(from, registry, 'setSubnodeOwner', [rootNode, id('eth'), registrar.address])
  await send(from, registrar, 'addController', [controller.address])
  return { registrar, controller, resolver }
}

async function measure([alice, bob, carol, dave]: Wallet[]): Promise<Map<string, number>> {
  const { registrar, controller, resolver } = await deployEns(alice!)
  const commit = async (from: Wallet, kind: string, values: unknown[]): Promise<number> => {
    const data = controller.calls.encodeFunctionData(kind, values)
    return send(from, controller, 'commit', [await from.read({ to: controller.address, data })])
  }
  const register = async (from: Wallet, label: string): Promise<number> => {
    await commit(from, 'makeCommitment', [label, from.address, secret])
    return send(from, controller, 'register', [label, from.address, yearS, secret], ether)
  }
  await register(bob!, 'paidbefore')
  const costs = new Map([['register', await register(alice!, 'emptysite')]])

  const owner = carol!.address
  const target = [resolver.address, owner]
  costs.set('commit', await commit(carol!, 'makeCommitmentWithConfig', ['mysite', owner, secret, ...target]))
  const words = ['mysite', owner, yearS, secret, ...target]
  const registered = await send(carol!, controller, 'registerWithConfig', words, ether)
  const node = childNode(ethNode, 'mysite')
  const setContent = (byte: string): Promise<number> =>
    send(carol!, resolver, 'setContenthash', [node, site(byte)])
  costs.set('registerWithContent', registered + (await setContent('a1')))
  costs.set('setContent', await setContent('b2'))
  costs.set('renew', await send(carol!, controller, 'renew', ['mysite', yearS], ether))

  // The new owner needs a second transaction for the entry in ENSRegistry.
  const transfer = async (from: Wallet, to: Wallet): Promise<number> => {
    const moved = await send(from, registrar, 'transferFrom', [from.address, to.address, id('mysite')])
    return moved + (await send(to, registrar, 'reclaim', [id('mysite'), to.address]))
  }
  costs.set('transferToHolder', await transfer(carol!, bob!))
  costs.set('transfer', await transfer(bob!, dave!))
  return costs
}
