// Adds a contract to a finished deployment.

import { Fault } from '../../base/fault.ts'
import { readJson, writeWhole } from '../../base/io/file.ts'
import type { Addresses, ContractName } from '../../registry-contract/deployment/contract-addresses.ts'
import { teamRegistryCreation } from '../../registry-contract/io/deployment/add-teams.ts'
import { type Artifacts, compileContracts } from '../../registry-contract/io/deployment/compile.ts'
import {
  createdBy,
  type DeployOptions,
  keepOldFile,
} from '../../registry-contract/io/deployment/deploy-contracts.ts'
import { successorCreation, withSuccessor } from '../../registry-contract/io/deployment/replace-payments.ts'
import type { Receipt, Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { endpointsForOthers } from '../network/endpoints-for-others.ts'
import { type PublicNetwork, writeProfile } from '../network/network-profile.ts'
import { sendWithConsent } from '../wallet/cost-consent.ts'
import type { Deployment } from './deploy-contracts.ts'
import { type DeploymentTarget, openDeployer, openTarget } from './deployment-target.ts'

export interface ChangedDeployment extends Omit<Deployment, 'created'> {
  readonly before: Addresses
}

type Target = { readonly rpc: DeployOptions['rpc']; readonly addresses: Addresses }

interface Addition {
  readonly option: string
  readonly name: ContractName
  creation(target: Target, wallet: Wallet, artifacts: Artifacts): string | Promise<string>
  addressesAfter(target: Target, creation: string, receipt: Receipt): Promise<Addresses>
}

/** Creates one contract for a finished deployment, and writes its file and its profile again. */
async function addContract(request: DeploymentTarget, addition: Addition): Promise<ChangedDeployment> {
  await using stack = new AsyncDisposableStack()
  const { rpc, file, profile, finished: before } = await openTarget(request, stack)
  if (before === undefined)
    throw new Fault(
      'input/invalid',
      `${addition.option} needs the deployment in ${file}, and no --replace.`,
      {
        hint: 'Specify the folder with the addresses of the contracts with --out.',
      },
    )
  const known = (await readJson(profile)) ?? {
    rpc: endpointsForOthers(request.rpc, request.publicRpc, request.onWarning),
    edges: [],
  }
  const wallet = await openDeployer(request, rpc, before.chainId)
  const data = await addition.creation({ rpc, addresses: before }, wallet, await compileContracts())
  const receipt = await sendWithConsent(request, wallet, `create ${addition.name}`, { data })
  const addresses = await addition.addressesAfter({ rpc, addresses: before }, data, receipt)
  await keepOldFile(file)
  await writeWhole(file, `${JSON.stringify(addresses, null, 2)}\n`)
  await writeProfile(profile, { ...(known as PublicNetwork), addresses })
  return { file, profile, before, addresses }
}

/** Adds the contract for teams to a deployment of an earlier release. Faults as `deployContracts`. */
export function addTeamContract(request: DeploymentTarget): Promise<ChangedDeployment> {
  return addContract(request, {
    option: '--add-teams',
    name: 'TeamRegistry',
    creation: (target, _, artifacts) => teamRegistryCreation(target.addresses, artifacts),
    async addressesAfter({ rpc, addresses: before }, creation, receipt) {
      const TeamRegistry = await createdBy(rpc, creation, receipt)
      return { ...before, contracts: { ...before.contracts, TeamRegistry } }
    },
  })
}

/** Creates a new payment contract, which the governor must then announce. Faults as `deployContracts`. */
export function replacePaymentContract(request: DeploymentTarget): Promise<ChangedDeployment> {
  return addContract(request, {
    option: '--replace-payments',
    name: 'EdgePayments',
    creation: successorCreation,
    addressesAfter: withSuccessor,
  })
}
