// A chain with all contracts for tests. Commitments may be used at once, rent and stakes are small, and every account
// has INXT. A process compiles and deploys once: later chains start from the state of the first one.

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import { deploymentPresets, type Parameters } from '../../deployment/parameters.ts'
import { createRpc, type Rpc } from '../json-rpc.ts'
import { createEdgeTransactions, type EdgeTransactions } from '../wallet/edge-transactions.ts'
import { fundAccounts } from '../wallet/mint-tokens.ts'
import { NameTransactions } from '../wallet/name-transactions.ts'
import { createWallet, type Wallet } from '../wallet/wallet.ts'
import { type Anvil, type AnvilOptions, devnetMnemonic, startAnvil } from './anvil.ts'
import { type Artifacts, compileContracts } from './compile.ts'
import { deployContracts } from './deploy-contracts.ts'

export interface Devchain {
  readonly folder: string
  readonly anvil: Anvil
  readonly rpc: Rpc
  readonly addresses: Addresses
  wallet(account: number): Promise<Wallet>
  registrar(account: number): Promise<NameTransactions>
  operator(account: number): Promise<EdgeTransactions>
  stop(): Promise<void>
}

/** Other tests of the process, or other programs, can keep the processor busy for seconds. */
const timeoutMs = 60_000

let artifacts: Promise<Artifacts> | undefined

export function compiled(): Promise<Artifacts> {
  return (artifacts ??= compileContracts())
}

interface Deployed {
  /** Result of `anvil_dumpState`. */
  readonly state: unknown
  readonly addresses: Addresses
  /** Contents of the deployment's file. */
  readonly text: string
}

/** By deployment parameters. */
const deployed = new Map<string, Deployed>()

/** `given.stateFile` may name a new file in a folder of the caller. */
export async function startDevchain(
  given: Partial<AnvilOptions> = {},
  names: Partial<Parameters['names']> = { commitmentAgeMinS: 0 },
  payments: Partial<Parameters['payments']> = {},
  suffix = 'inxt',
): Promise<Devchain> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-chain-'))
  const anvil = await startAnvil({ port: 0, ...given })
  const rpc = createRpc({ url: anvil.url, timeoutMs })
  const wallet = (account: number): Promise<Wallet> =>
    createWallet({ rpc, chainId: given.chainId ?? 31_337, key: { mnemonic: devnetMnemonic, account } })
  const file = join(folder, 'addresses.json')
  const { devnet } = deploymentPresets
  const deploy = async (): Promise<Deployed> => {
    const deployer = await wallet(9)
    const addresses = await deployContracts({
      rpc,
      wallet: deployer,
      artifacts: await compiled(),
      parameters: {
        ...devnet,
        names: { ...devnet.names, ...names },
        payments: { ...devnet.payments, ...payments },
      },
      suffix,
      file,
    })
    const accounts = await Promise.all(Array.from({ length: 9 }, async (_, i) => (await wallet(i)).address))
    await fundAccounts(deployer, addresses.contracts.InxtToken.address, accounts, 10n ** 24n)
    return { state: await rpc.call('anvil_dumpState', []), addresses, text: await readFile(file, 'utf8') }
  }
  const key = JSON.stringify([given.chainId, given.mnemonic, names, payments, suffix], (_, value) =>
    typeof value === 'bigint' ? `${value}` : value,
  )
  let known = deployed.get(key)
  if (known === undefined) deployed.set(key, (known = await deploy()))
  else {
    await rpc.call('anvil_loadState', [known.state])
    // The loaded blocks are older than the start of this chain, and the next one must not be.
    await rpc.call('evm_mine', [])
    await writeFile(file, known.text)
  }
  const { addresses } = known
  return {
    folder,
    anvil,
    rpc,
    addresses,
    wallet,
    registrar: async account => new NameTransactions({ wallet: await wallet(account), addresses }),
    operator: async account => createEdgeTransactions({ wallet: await wallet(account), addresses }),
    async stop() {
      await rpc.close()
      await anvil.stop()
      await rm(folder, { recursive: true })
    },
  }
}
