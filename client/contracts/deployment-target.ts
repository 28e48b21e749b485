// Opens the chain, the files and the wallet of a deployment. No profile of the network exists yet.

import { join } from 'node:path'
import { createChain } from '../../registry-contract/io/chain-endpoint.ts'
import {
  type DeployOptions,
  finishedDeployment,
} from '../../registry-contract/io/deployment/deploy-contracts.ts'
import { createWallet, type Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { defaultWalletFile, readWalletKey } from '../../registry-contract/io/wallet/wallet-file.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { noPassphrase } from '../publish/publication-session.ts'
import { openEndpoints } from '../wallet/chain-access.ts'

export interface DeploymentTarget
  extends Pick<SignedRequest, 'passphrase' | 'confirm' | 'onProgress' | 'onWarning'> {
  /** Ethereum endpoints, separated by commas. */
  readonly rpc: string
  /** Output folder for each chain's contract addresses and profile. */
  readonly out: string
  /** Endpoint to put in the profile. Defaults to the `rpc` endpoints without a provider's key. */
  readonly publicRpc?: string | undefined
  /** Defaults to the wallet that commands use. */
  readonly walletFile?: string | undefined
}

/** On a busy chain, each contract takes a minute or two. */
const receiptPatienceMs = 300_000

export async function openTarget(
  request: DeploymentTarget & { readonly replace?: boolean },
  stack: AsyncDisposableStack,
) {
  const rpc = stack.adopt(openEndpoints(request.rpc)[0]!, one => one.close())
  const chainId = await createChain(rpc).chainId()
  const file = join(request.out, `${chainId}.json`)
  const finished = request.replace ? undefined : await finishedDeployment(rpc, file, chainId)
  return { rpc, chainId, file, profile: join(request.out, `${chainId}-network.json`), finished }
}

export async function openDeployer(
  { walletFile = defaultWalletFile(), passphrase = noPassphrase }: DeploymentTarget,
  rpc: DeployOptions['rpc'],
  chainId: number,
): Promise<Wallet> {
  const key = await readWalletKey(walletFile, { chainId, passphrase: () => passphrase(walletFile) })
  return createWallet({ rpc, chainId, key, receiptDeadlineMs: receiptPatienceMs })
}
