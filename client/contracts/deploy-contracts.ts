// Deploys the contracts of an open network.
//
// An interrupted deployment is continued. A finished one is never changed, whatever the request says.

import { existsSync } from 'node:fs'
import { amountText } from '../../base/text/token-amount.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import type { TokenSource } from '../../registry-contract/deployment/parameters.ts'
import { compileContracts } from '../../registry-contract/io/deployment/compile.ts'
import {
  type DeploymentPlan,
  type DeployOptions,
  planDeployment,
  runDeployment,
} from '../../registry-contract/io/deployment/deploy-contracts.ts'
import { fundAccounts } from '../../registry-contract/io/wallet/mint-tokens.ts'
import { requireSuffix } from '../../registry-contract/names/label.ts'
import { endpointsForOthers } from '../network/endpoints-for-others.ts'
import { writeProfile } from '../network/network-profile.ts'
import { createSteps } from '../operations/progress.ts'
import { consentToCost } from '../wallet/cost-consent.ts'
import { type DeploymentTarget, openDeployer, openTarget } from './deployment-target.ts'
import { type DeploymentTerms, parametersOf, presetOf, receiversOf } from './deployment-terms.ts'

export interface DeploymentRequest extends DeploymentTarget, DeploymentTerms {
  /** Parent domain of all names. */
  readonly suffix: string
  /** Creates other contracts although a deployment exists, and keeps the file of the old ones. */
  readonly replace?: boolean
  /** The URL of a faucet, for the profile. */
  readonly faucet?: string
  /** Receives the plan before the cost is confirmed. */
  readonly onPlan?: (plan: ContractsPlan) => void
}

export interface ContractsPlan extends DeploymentPlan, Pick<DeployOptions, 'parameters' | 'suffix' | 'file'> {
  /** The host of the endpoint. */
  readonly host: string
  readonly preset: string
}

export interface Deployment {
  readonly addresses: Addresses
  readonly file: string
  /** Profile file for `openNetwork`. */
  readonly profile: string
  /** Undefined if an earlier run finished the deployment. */
  readonly created?: { readonly token: TokenSource; readonly sharedRpc: string }
}

/** On a development chain INXT has no value. */
const inxtOfDeployer = 1_000_000n * 10n ** 18n

/** Deploys the contracts, or continues an interrupted deployment. Faults: input/invalid, wallet/*, chain/*. */
export async function deployContracts(request: DeploymentRequest): Promise<Deployment> {
  await using stack = new AsyncDisposableStack()
  const { rpc, chainId, file, profile, finished } = await openTarget(request, stack)
  const { faucet, replace = false } = request
  if (finished !== undefined) {
    // The earlier run may have ended before it wrote the profile.
    if (!existsSync(profile)) {
      const shared = endpointsForOthers(request.rpc, request.publicRpc, request.onWarning)
      await writeProfile(profile, { rpc: shared, addresses: finished, edges: [], ...(faucet && { faucet }) })
    }
    return { addresses: finished, file, profile }
  }
  const preset = presetOf(request, chainId)
  const parameters = await parametersOf(request, preset)
  const receivers = receiversOf(request, parameters)
  const suffix = requireSuffix(request.suffix)
  const sharedRpc = endpointsForOthers(request.rpc, request.publicRpc, request.onWarning)
  const wallet = await openDeployer(request, rpc, chainId)
  const progress = createSteps(request.onProgress)
  const artifacts = await progress.step('contracts compiled', () => compileContracts())
  const deployment: DeployOptions = {
    rpc,
    wallet,
    artifacts,
    parameters,
    receivers,
    suffix,
    file,
    replace,
  }
  const plan = await planDeployment(deployment)
  request.onPlan?.({ ...plan, host: rpc.host, preset, parameters, suffix, file })
  const missing = plan.steps.filter(({ kept }) => kept === undefined)
  const expenses = missing.map(({ name, gas, creation }) => ({
    what: name,
    gas,
    bytes: creation.length / 2,
    inxt: 0n,
  }))
  const { gasPrice, balance: eth, deployer: payer } = plan
  await consentToCost(request, wallet, { expenses, gasPrice, eth, payer })
  const addresses = await progress.bar('contracts created', missing.length, advance =>
    runDeployment(deployment, plan, () => advance(1)),
  )
  if (parameters.token.kind === 'deployer') {
    const token = addresses.contracts.InxtToken.address
    await progress.step(`the deployer has ${amountText(inxtOfDeployer)} INXT`, () =>
      fundAccounts(wallet, token, [wallet.address], inxtOfDeployer),
    )
  }
  await writeProfile(profile, { rpc: sharedRpc, addresses, edges: [], ...(faucet && { faucet }) })
  return { addresses, file, profile, created: { token: parameters.token, sharedRpc } }
}
