// The contracts of a devnet, and the funds of its accounts: INXT for rent and stakes, ether for gas.
//
// anvil gives ether to its first ten accounts; the operators of further edges get theirs here. A folder keeps its
// contracts for as long as its chain has them. If the chain is gone, new ones are created, and the terminal says
// what was lost.

import { isFault } from '../../base/fault.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { devnetChainId } from '../../registry-contract/deployment/known-chains.ts'
import { deploymentPresets } from '../../registry-contract/deployment/parameters.ts'
import { devnetMnemonic } from '../../registry-contract/io/deployment/anvil.ts'
import type { Artifacts } from '../../registry-contract/io/deployment/compile.ts'
import {
  type DeployOptions,
  deployContracts,
} from '../../registry-contract/io/deployment/deploy-contracts.ts'
import { createRpc } from '../../registry-contract/io/json-rpc.ts'
import { fundAccounts } from '../../registry-contract/io/wallet/mint-tokens.ts'
import { createWallet, type Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { type DevnetPlan, publisherAccount } from './plan.ts'

const one = 10n ** 18n
/** A thousand stakes, or as many years of any label. */
const inxtEach = 100_000n * one
/** Enough for several hundred thousand transactions at anvil's usual gas price. */
const etherEach = 100n * one
const funded = 10

/**
 * Returns whether the folder had contracts that its chain does not have any more. Throws the Faults of the deployment.
 */
export async function deployRegistry(
  plan: Pick<DevnetPlan, 'addressesFile' | 'members'>,
  url: string,
  artifacts: Artifacts,
  suffix: string,
): Promise<boolean> {
  const rpc = createRpc({ url })
  try {
    const open = (account: number): Promise<Wallet> =>
      createWallet({ rpc, chainId: devnetChainId, key: { mnemonic: devnetMnemonic, account } })
    const deployer = await open(publisherAccount)
    const parameters = deploymentPresets.devnet
    const request = { rpc, wallet: deployer, artifacts, parameters, suffix, file: plan.addressesFile }
    const { addresses, isReplaced } = await deployOrReplace(request)
    const operators = await Promise.all(plan.members.map(({ number }) => open(number)))
    for (const { address } of operators.slice(funded - 1))
      await rpc.call('anvil_setBalance', [address, `0x${etherEach.toString(16)}`])
    const accounts = [deployer, ...operators].map(({ address }) => address)
    await fundAccounts(deployer, addresses.contracts.InxtToken.address, accounts, inxtEach)
    return isReplaced
  } finally {
    await rpc.close()
  }
}

async function deployOrReplace(
  request: DeployOptions,
): Promise<{ addresses: Addresses; isReplaced: boolean }> {
  try {
    return { addresses: await deployContracts(request), isReplaced: false }
  } catch (error) {
    if (!isFault(error, 'chain/mismatch')) throw error
    return { addresses: await deployContracts({ ...request, replace: true }), isReplaced: true }
  }
}

export const replacementLine =
  'the chain was empty, so new contracts were created: names, claims and stakes are gone (publish your sites again)'
