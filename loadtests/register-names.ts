// Writes many names to the chain of a devnet in the name of the registrar's contract, so that nobody pays or waits.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Interface } from 'ethers'
import { CID } from 'multiformats/cid'
import type { Addresses } from '../registry-contract/deployment/contract-addresses.ts'

export interface NewName {
  readonly label: string
  /** The CID of a published site. */
  readonly root?: string
}

const registry = new Interface(['function register(string label, address to, uint256 duration, bytes hash)'])
const stranger = `0x${'11'.repeat(20)}`
const namesPerBlock = 500
const yearS = 31_536_000

/** `folder` is the data folder of the devnet. */
export async function registerNames(folder: string, port: number, names: readonly NewName[]): Promise<void> {
  const { addresses } = JSON.parse(readFileSync(join(folder, 'network.json'), 'utf8'))
  await registerNamesAt(`http://127.0.0.1:${port}`, addresses, names)
}

/** `url` is that of anvil, which mines on demand afterwards. */
export async function registerNamesAt(
  url: string,
  { contracts }: Addresses,
  names: readonly NewName[],
  owner = stranger,
): Promise<void> {
  const call = async (method: string, ...params: unknown[]) => (await callAll(url, [{ method, params }]))[0]
  const from = contracts.NameRegistrar.address
  const to = contracts.NameRegistry.address
  await call('anvil_impersonateAccount', from)
  await call('anvil_setBalance', from, `0x${(10n ** 24n).toString(16)}`)
  await call('evm_setAutomine', false)
  await call('evm_setBlockGasLimit', '0x3b9aca00')
  let nonce = Number(await call('eth_getTransactionCount', from, 'latest'))
  for (let done = 0; done < names.length; done += namesPerBlock) {
    const calls = names.slice(done, done + namesPerBlock).map(({ label, root }) => {
      // EIP-1577: the code of IPFS, then the CID.
      const contenthash =
        root === undefined ? '0x' : `0xe301${Buffer.from(CID.parse(root).bytes).toString('hex')}`
      const data = registry.encodeFunctionData('register', [label, owner, yearS, contenthash])
      const transaction = { from, to, data, gas: '0x40000', nonce: `0x${(nonce++).toString(16)}` }
      return { method: 'eth_sendTransaction', params: [transaction] }
    })
    await callAll(url, calls)
    await call('evm_mine')
  }
  // Edges prove names against a block that is final.
  await call('anvil_mine', '0x64', '0x0')
  await call('evm_setAutomine', true)
}

async function callAll(
  url: string,
  calls: readonly { method: string; params: readonly unknown[] }[],
): Promise<unknown[]> {
  const body = JSON.stringify(calls.map((one, id) => ({ jsonrpc: '2.0', id, ...one })))
  const headers = { 'content-type': 'application/json' }
  const response = await fetch(url, { method: 'POST', headers, body })
  const answers = (await response.json()) as { result?: unknown; error?: { message: string } }[]
  return answers.map(({ result, error }) => {
    if (error !== undefined) throw new Error(error.message)
    return result
  })
}
