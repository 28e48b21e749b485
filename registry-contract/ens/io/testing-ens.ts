// ENS on a development chain, and an endpoint that lies about it.
//
// The registry and the public resolver are ENS's own contracts. The Universal Resolver is a stand-in, unless
// INXT_UNIVERSAL_RESOLVER names the file of a deployment with ENS's own (CONTRIBUTING.md).

import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer, type IncomingMessage } from 'node:http'
import { createRequire } from 'node:module'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { Interface, type InterfaceAbi } from 'ethers/abi'
import { id, namehash } from 'ethers/hash'
import { assert } from '../../../base/fault.ts'
import { readJson, writeWhole } from '../../../base/io/file.ts'
import { artifactsCache, runCompiler } from '../../io/deployment/compile.ts'
import { createRpc, type Rpc } from '../../io/json-rpc.ts'

interface Artifact {
  readonly abi: InterfaceAbi
  readonly bytecode: string
}

export interface TestEns {
  readonly universalResolver: string
  /** Creates the name with its parents if necessary. `contenthash` is hexadecimal. */
  setContent(name: string, contenthash: string): Promise<void>
  /** Gives the name a new contract of testing-resolvers.sol as its resolver. */
  setResolver(name: string, contract: string, ...values: unknown[]): Promise<void>
}

const load = createRequire(import.meta.url)
const rootNode = `0x${'00'.repeat(32)}`

async function compileTestContracts(): Promise<Record<string, Artifact>> {
  const content = await readFile(new URL('../testing-resolvers.sol', import.meta.url), 'utf8')
  const outputSelection = { '*': { '*': ['abi', 'evm.bytecode.object'] } }
  const settings = { evmVersion: 'cancun', outputSelection }
  const input = { language: 'Solidity', sources: { file: { content } }, settings }
  const file = join(artifactsCache, `test-resolvers-${id(content).slice(2, 18)}.json`)
  const kept = (await readJson(file)) as Awaited<ReturnType<typeof runCompiler>> | undefined
  const { contracts, errors } = kept ?? (await runCompiler(JSON.stringify(input)))
  assert(contracts !== undefined, JSON.stringify(errors))
  if (kept === undefined) await writeWhole(file, JSON.stringify({ contracts }))
  const entries = Object.entries(contracts['file']!)
  return Object.fromEntries(
    entries.map(([name, { abi, evm }]) => [name, { abi, bytecode: `0x${evm.bytecode.object}` }]),
  )
}

/** `rpc` leads to anvil. Its last account owns all names. */
export async function deployEns(rpc: Rpc): Promise<TestEns> {
  const artifacts = await compileTestContracts()
  for (const name of ['ENSRegistry', 'PublicResolver'])
    artifacts[name] = load(`@ensdomains/ethregistrar/build/contracts/${name}.json`)
  const real = process.env['INXT_UNIVERSAL_RESOLVER']
  if (real !== undefined) artifacts['UniversalResolver'] = load(real)
  const from = ((await rpc.call('eth_accounts', [])) as string[]).at(-1)!
  const send = async (transaction: object): Promise<string> => {
    const receipt = await rpc.call('eth_sendTransactionSync', [{ from, ...transaction }])
    const { status, contractAddress } = receipt as { status: string; contractAddress: string }
    assert(status === '0x1', 'the transaction succeeds')
    return contractAddress
  }
  const create = async (name: string, ...values: unknown[]) => {
    const calls = new Interface(artifacts[name]!.abi)
    const to = await send({ data: artifacts[name]!.bytecode + calls.encodeDeploy(values).slice(2) })
    return {
      to,
      call: (what: string, ...args: unknown[]) => send({ to, data: calls.encodeFunctionData(what, args) }),
    }
  }
  const registry = await create('ENSRegistry')
  const resolver = await create('PublicResolver', registry.to)
  const owned = new Set<string>()
  const own = async (name: string): Promise<string> => {
    if (name === '') return rootNode
    const [label, ...rest] = name.split('.')
    if (!owned.has(name)) await registry.call('setSubnodeOwner', await own(rest.join('.')), id(label!), from)
    owned.add(name)
    return namehash(name)
  }
  return {
    universalResolver: (await create('UniversalResolver', registry.to, ['x-batch-gateway:true'])).to,
    async setContent(name, contenthash) {
      await registry.call('setResolver', await own(name), resolver.to)
      await resolver.call('setContenthash', namehash(name), contenthash)
    },
    async setResolver(name, contract, ...values) {
      await registry.call('setResolver', await own(name), (await create(contract, ...values)).to)
    },
  }
}

export interface TestServer extends Disposable {
  readonly url: string
}

/** Answers each request on loopback with the JSON that `answer` returns. */
export async function serveJson(answer: (request: IncomingMessage) => Promise<unknown>): Promise<TestServer> {
  const server = createServer((request, response) => {
    answer(request).then(
      value => response.end(JSON.stringify(value)),
      () => response.destroy(),
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  }
}

/** Passes requests on to `url`. `change` gets the method and the answer as JSON, and returns the answer to send. */
export function relayEndpoint(
  url: string,
  change: (method: string, answer: string) => string,
): Promise<TestServer> {
  return serveJson(async request => {
    const { id, method, params } = (await json(request)) as { id: number; method: string; params: unknown[] }
    const rpc = createRpc({ url, timeoutMs: 60_000 })
    const answer = await rpc.request(method, params).finally(() => rpc.close())
    const text = JSON.stringify('result' in answer ? answer : { error: answer.refusal })
    return { jsonrpc: '2.0', id, ...JSON.parse(change(method, text)) }
  })
}
