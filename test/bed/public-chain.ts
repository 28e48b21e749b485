// A stand-in for Base at the hub of a test bed: anvil with its chain id and block time, and the contracts with their
// production terms. Edges therefore take turns at reading it, wallets are encrypted, and a new name takes a minute.

import { join } from 'node:path'
import { type NewName, registerNamesAt } from '../../loadtests/register-names.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { knownChain, undoBlocksOn } from '../../registry-contract/deployment/known-chains.ts'
import { deploymentPresets } from '../../registry-contract/deployment/parameters.ts'
import { devnetMnemonic, startAnvil } from '../../registry-contract/io/deployment/anvil.ts'
import { compileContracts } from '../../registry-contract/io/deployment/compile.ts'
import { deployContracts } from '../../registry-contract/io/deployment/deploy-contracts.ts'
import { createRpc } from '../../registry-contract/io/json-rpc.ts'
import { createKeystore } from '../../registry-contract/io/wallet/keystore.ts'
import { fundAccounts } from '../../registry-contract/io/wallet/mint-tokens.ts'
import { createWallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { Testbed } from './testbed.ts'

const chainId = 8453
const one = 10n ** 18n
export const passphrase = 'correct horse battery'

export interface PublicChain {
  readonly url: string
  readonly addresses: Addresses
  readonly addressesFile: string
  /** Writes a funded wallet that `passphrase` unlocks, and returns its address. */
  addWallet(file: string): Promise<string>
  setEther(account: string, ether: bigint): Promise<void>
  /** Registers names without the wait for a commitment. Call it before `startBlocks`. */
  addNames(names: readonly NewName[], owner?: string): Promise<void>
  /** Makes all blocks so far final, and changes from a block for each transaction to the block time. */
  startBlocks(): Promise<void>
}

export async function openPublicChain(
  bed: Testbed,
  suffix: string,
  folder: string,
  stack: AsyncDisposableStack,
): Promise<PublicChain> {
  const anvil = await startAnvil({ host: bed.hub, port: 0, chainId })
  stack.defer(() => anvil.stop())
  await bed.own(anvil.pid)
  const { url } = anvil
  const rpc = createRpc({ url, timeoutMs: 120_000 })
  stack.defer(() => rpc.close())
  const wallet = await createWallet({ rpc, chainId, key: { mnemonic: devnetMnemonic, account: 0 } })
  const parameters = { ...deploymentPresets.production, token: { kind: 'deployer' } } as const
  const [artifacts, addressesFile] = [await compileContracts(), join(folder, 'contracts.json')]
  const addresses = await deployContracts({ rpc, wallet, artifacts, parameters, suffix, file: addressesFile })
  const setEther: PublicChain['setEther'] = async (account, ether) => {
    await rpc.call('anvil_setBalance', [account, `0x${(ether * one).toString(16)}`])
  }
  return {
    url,
    addresses,
    addressesFile,
    setEther,
    async addWallet(file) {
      const address = await createKeystore({ file, passphrase, cost: { N: 1024, r: 8, p: 1 } })
      await setEther(address, 10n)
      await fundAccounts(wallet, addresses.contracts.InxtToken.address, [address], 10_000n * one)
      return address
    },
    addNames: (names, owner) => registerNamesAt(url, addresses, names, owner),
    async startBlocks() {
      // Edges read the logs of all blocks that they can undo again at each turn.
      await rpc.call('anvil_mine', [undoBlocksOn(chainId, 0) + 1, 0])
      await rpc.call('evm_setIntervalMining', [knownChain(chainId).blockMs / 1000])
    },
  }
}
