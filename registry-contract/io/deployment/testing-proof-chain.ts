// A chain with only NameRegistry, whose registrar is an account: for tests that write arbitrary records.

import {
  type BaseContract,
  Contract,
  ContractFactory,
  HDNodeWallet,
  JsonRpcProvider,
  NonceManager,
} from 'ethers'
import { assert } from '../../../base/fault.ts'
import { nodeOf } from '../../names/label.ts'
import type { NameRecord } from '../../proofs/storage-layout.ts'
import { createRpc, type Rpc } from '../json-rpc.ts'
import { devnetMnemonic, startAnvil } from './anvil.ts'
import { compiled } from './testing-chain.ts'

export interface ProofTestChain {
  readonly rpc: Rpc
  readonly registry: string
  /** The registrar's account, which owns what it registers for itself. */
  readonly owner: string
  /** Sends a transaction and waits until it is in a block. */
  call(method: string, ...args: readonly unknown[]): Promise<void>
  /** Returns the record as the contract has it. */
  read(node: string): Promise<Omit<NameRecord, 'node'>>
  stop(): Promise<void>
}

export async function startProofTestChain(): Promise<ProofTestChain> {
  const { abi, bytecode } = (await compiled()).NameRegistry
  const anvil = await startAnvil({ port: 0 })
  const rpc = createRpc({ url: anvil.url })
  const provider = new JsonRpcProvider(anvil.url, 31_337, { staticNetwork: true, cacheTimeout: -1 })
  const wallet = new NonceManager(HDNodeWallet.fromPhrase(devnetMnemonic).connect(provider))
  const owner = (await wallet.getAddress()).toLowerCase()
  const deployed: BaseContract = await new ContractFactory([...abi], bytecode, wallet).deploy(
    0,
    owner,
    owner,
    owner,
    nodeOf('inxt'),
  )
  await deployed.waitForDeployment()
  const contract = new Contract(deployed, [...abi], wallet)
  const lower = (value: unknown): string => String(value).toLowerCase()
  return {
    rpc,
    owner,
    registry: (await deployed.getAddress()).toLowerCase(),
    async call(method, ...args) {
      const sent = await contract[method]!(...args)
      assert((await sent.wait())?.status === 1, method)
    },
    async read(node) {
      const [holder, delegate, zoneDelegate, expiresAt, sequence, contenthash, zonehash] =
        await contract['record']!(node)
      return {
        owner: lower(holder),
        delegate: lower(delegate),
        zoneDelegate: lower(zoneDelegate),
        expiresAt: Number(expiresAt) * 1000,
        sequence: Number(sequence),
        contenthash: lower(contenthash),
        zonehash: lower(zonehash),
      }
    },
    async stop() {
      provider.destroy()
      await rpc.close()
      await anvil.stop()
    },
  }
}
