// Deploys the contracts to a chain: plans, lets the caller show the plan, then creates one contract after the other.
//
// plan-deployment.ts decides which contracts are missing. The addresses are written to a file at the end; until then
// each created contract is recorded in a second file, so that an interrupted deployment continues where it stopped. A
// finished deployment is never replaced by accident: it stays whatever parameters, wallet or compiler the next run has,
// and only `replace` creates another one. Then the file of the old one is kept under another name.

import { existsSync } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { AbiCoder, Interface } from 'ethers/abi'
import { getCreateAddress } from 'ethers/address'
import { TypedDataEncoder } from 'ethers/hash'
import { Fault, isFault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { readJson, writeWhole } from '../../../base/io/file.ts'
import { poll } from '../../../base/io/poll.ts'
import {
  type Addresses,
  type ContractName,
  contractNames,
  parseCreated,
} from '../../deployment/contract-addresses.ts'
import { tokenCalls } from '../../deployment/contract-functions.ts'
import {
  constructorTypes,
  constructorValues,
  type Parameters,
  type Receivers,
} from '../../deployment/parameters.ts'
import { type Created, planSteps, type Step } from '../../deployment/plan-deployment.ts'
import { nodeOf } from '../../names/label.ts'
import { createChain } from '../chain-endpoint.ts'
import { createViewCaller } from '../contract-call.ts'
import type { Rpc } from '../json-rpc.ts'
import { nonceOf } from '../wallet/contract-reader.ts'
import type { GasPrice, Wallet } from '../wallet/wallet.ts'
import type { Artifacts } from './compile.ts'
import { confirmContracts } from './confirm-contracts.ts'
import { readAddresses } from './read-contract-addresses.ts'

export interface DeployOptions {
  readonly rpc: Rpc
  readonly wallet: Wallet
  readonly artifacts: Artifacts
  readonly parameters: Parameters
  /** Omitted roles default to the deployer. */
  readonly receivers?: Partial<Receivers>
  /** Parent domain of all names. */
  readonly suffix: string
  /** Output file for the addresses, one per chain. */
  readonly file: string
  /** Creates new contracts although the file has a finished deployment. */
  readonly replace?: boolean
}

export interface PlannedStep extends Step<ContractName> {
  /** 0 for an existing contract. */
  readonly gas: number
}

export interface DeploymentPlan {
  readonly chainId: number
  readonly deployer: string
  readonly receivers: Receivers
  readonly steps: readonly PlannedStep[]
  /** If a finished deployment exists, nothing will be sent. */
  readonly finished: Addresses | undefined
  readonly gasPrice: GasPrice
  /** The deployer's balance in wei. */
  readonly balance: bigint
}

const unfinished = (file: string): string => `${file}.unfinished`

interface Unfinished {
  readonly chainId: number
  readonly contracts: Partial<Record<ContractName, Created>>
  /** Contract creation in flight, which may succeed even if the program exits. */
  readonly sending?: { readonly name: ContractName } & Omit<Created, 'codeHash'>
}

function writeUnfinished(file: string, state: Unfinished): Promise<void> {
  return writeWhole(unfinished(file), `${JSON.stringify(state, null, 2)}\n`)
}

/** The contracts that an interrupted deployment created and that are still there. */
async function keptOn(
  { rpc, wallet, file }: DeployOptions,
  chainId: number,
): Promise<Map<ContractName, Created>> {
  const chain = createChain(rpc)
  const plain = (await readJson(unfinished(file))) as Partial<Unfinished> | null | undefined
  const found = plain?.chainId === chainId ? [...parseCreated(plain.contracts)] : []
  if (plain?.chainId === chainId && plain.sending !== undefined) {
    await awaitPending(rpc, wallet)
    const { name, ...created } = plain.sending
    const codeHash = await chain.codeHash(created.address)
    if (codeHash !== undefined) found.push(...parseCreated({ [name]: { ...created, codeHash } }))
  }
  const isThere = await Promise.all(
    found.map(async ([, { address, codeHash }]) => (await chain.codeHash(address)) === codeHash),
  )
  return new Map(found.filter((_, i) => isThere[i]))
}

/** Wallets wait equally long for a receipt. */
const pendingMs = 300_000
const pendingPauseMs = 1000

/** Waits for transactions of the deployer that are not in a block yet. Fault `chain/unreachable` after five minutes. */
async function awaitPending(rpc: Rpc, wallet: Wallet): Promise<void> {
  const areMined = async () => (await nonceOf(rpc, wallet.address, 'latest')) >= (await wallet.nonce())
  if (await poll({ withinMs: pendingMs, pauseMs: pendingPauseMs }, areMined)) return
  throw new Fault('chain/unreachable', 'A transaction of the interrupted deployment is still not in a block.')
}

/** The deployment in the file. Fault `chain/mismatch` if the chain does not have its contracts any more. */
export async function finishedDeployment(
  rpc: Rpc,
  file: string,
  chainId: number,
): Promise<Addresses | undefined> {
  const addresses = await readAddresses(file)
  if (addresses === undefined) return undefined
  try {
    if (addresses.chainId !== chainId)
      throw new Fault('chain/mismatch', `${file} is for chain ${addresses.chainId}.`)
    await confirmContracts(rpc, addresses)
    return addresses
  } catch (error) {
    if (!isFault(error, 'chain/mismatch')) throw error
    throw new Fault('chain/mismatch', `${error.message} Its file is ${file}.`, {
      hint: 'Check the endpoint. If this deployment is lost, --replace creates another one and keeps the file.',
    })
  }
}

/** Rejects a sale that is over, a token of another kind, and receivers that take no ether. */
async function checkParameters({ rpc, wallet, parameters, receivers = {} }: DeployOptions): Promise<void> {
  const { token } = parameters
  if (token.kind === 'sale' && token.terms.closesAt <= (await wallet.now())) {
    const day = new Date(token.terms.closesAt * 1000).toISOString().slice(0, 10)
    throw new Fault('input/invalid', `The sale closed on ${day}, so nobody could ever buy INXT.`, {
      hint: 'Give a sale with later dates, a token that exists, or a fixed supply.',
    })
  }
  if (token.kind === 'existing') await checkToken(wallet, token.address)
  // An empty wallet can send no ether to anybody. It is refused later, with the cost of the deployment.
  const value = (await wallet.balance()) === 0n ? '0x0' : '0x1'
  for (const [role, address] of Object.entries(receivers)) {
    const answer = await rpc.request('eth_call', [{ from: wallet.address, to: address, value }, 'latest'])
    if ('result' in answer) continue
    throw new Fault('input/invalid', `The ${role} ${address} does not accept ether.`, {
      hint: 'Give an account, or a contract with a `receive` function.',
    })
  }
}

/**
 * All amounts are shown with 18 decimals, and commands pay with a permit (EIP-2612) instead of a second transaction.
 */
async function checkToken(wallet: Wallet, address: string): Promise<void> {
  const callView = createViewCaller(wallet)
  const read = async (name: string): Promise<unknown> =>
    (await callView(address, new Interface(tokenCalls), name))[0]
  const [decimals, name, separator] = await Promise.all(['decimals', 'name', 'DOMAIN_SEPARATOR'].map(read))
  if (Number(decimals) !== 18)
    throw new Fault('input/invalid', `The token ${address} has ${decimals} decimals, not 18.`)
  const { chainId } = wallet
  const domain = { name: String(name), version: '1', chainId, verifyingContract: address }
  if (TypedDataEncoder.hashDomain(domain) === separator) return
  throw new Fault('input/invalid', `The token ${address} does not support EIP-2612 permits.`)
}

/** Returns the steps of a finished deployment, which are all done. */
function finishedSteps({ contracts }: Addresses): PlannedStep[] {
  return contractNames.flatMap(name => {
    const kept = contracts[name]
    return kept
      ? [{ name, address: kept.address, creation: '', creationHash: kept.creationHash, kept, gas: 0 }]
      : []
  })
}

function missingSteps(
  options: DeployOptions,
  nonce: number,
  receivers: Receivers,
  kept: Map<ContractName, Created>,
) {
  const { wallet, artifacts, parameters, suffix } = options
  const { token } = parameters
  const deployer = wallet.address
  const construction = { parameters, receivers, deployer, suffix, suffixNode: nodeOf(suffix) }
  const coder = AbiCoder.defaultAbiCoder()
  const isNeeded: Partial<Record<ContractName, boolean>> = {
    InxtToken: token.kind !== 'existing',
    TokenSale: token.kind === 'sale',
  }
  return planSteps({
    names: contractNames.filter(name => isNeeded[name] ?? true),
    kept,
    addressOf: k => getCreateAddress({ from: deployer, nonce: nonce + k }).toLowerCase(),
    creationOf: (name, at) => {
      const known = token.kind === 'existing' ? { ...at, InxtToken: token.address } : at
      const values = constructorValues(name, known, construction)
      return artifacts[name].bytecode + coder.encode(constructorTypes[name], values).slice(2)
    },
  })
}

/** Sends nothing. Faults: `state/broken`, `chain/unreachable`, `chain/mismatch`, `chain/reverted`, `input/invalid`. */
export async function planDeployment(options: DeployOptions): Promise<DeploymentPlan> {
  const { rpc, wallet, file, replace } = options
  const deployer = wallet.address
  const chainId = await createChain(rpc).chainId()
  if (chainId !== wallet.chainId) {
    throw new Fault('chain/mismatch', `${rpc.host} is chain ${chainId}, not ${wallet.chainId}.`)
  }
  const roles = {
    governor: deployer,
    treasury: deployer,
    team: deployer,
    company: deployer,
    bounty: deployer,
  }
  const receivers = { ...roles, ...options.receivers }
  const finished = replace ? undefined : await finishedDeployment(rpc, file, chainId)
  if (finished === undefined) await checkParameters(options)
  const steps = finished
    ? finishedSteps(finished)
    : missingSteps(options, await wallet.nonce(), receivers, await keptOn(options, chainId))
  const [gasPrice, balance, ...gas] = await Promise.all([
    wallet.gasPrice(),
    wallet.balance(),
    ...steps.map(step => (step.kept ? 0 : wallet.estimate({ data: step.creation }))),
  ])
  const planned = steps.map((step, i) => ({ ...step, gas: gas[i]! }))
  return { chainId, deployer, receivers, finished, gasPrice, balance, steps: planned }
}

/** Behind one URL are many nodes, and some do not have the newest block yet. */
const codeTries = 20
const codePauseMs = 1000

export async function codeHashAt(rpc: Rpc, address: string): Promise<string | undefined> {
  for (let tries = 1; ; tries++) {
    const codeHash = await createChain(rpc).codeHash(address)
    if (codeHash !== undefined || tries === codeTries) return codeHash
    await delay(codePauseMs)
  }
}

async function create(options: DeployOptions, step: Step<ContractName>): Promise<Created> {
  const { rpc, wallet } = options
  const receipt = await wallet.send({ data: step.creation })
  const codeHash = receipt.contract && (await codeHashAt(rpc, receipt.contract))
  if (receipt.contract !== step.address || codeHash === undefined || codeHash === '') {
    const hint = 'Another transaction of the deployer came in between; run the same command again.'
    const what = `${step.name} is at ${receipt.contract ?? 'no address'}, not at ${step.address} as planned.`
    throw new Fault('chain/reverted', what, { hint })
  }
  const { address, creationHash } = step
  return { address, codeHash, creationHash, blockNumber: receipt.blockNumber }
}

/** An existing token, as the file records it. */
async function existingToken({
  rpc,
  parameters,
}: DeployOptions): Promise<Partial<Record<ContractName, Created>>> {
  if (parameters.token.kind !== 'existing') return {}
  const { address } = parameters.token
  const chain = createChain(rpc)
  const [codeHash, block] = await Promise.all([chain.codeHash(address), chain.block('latest')])
  return {
    InxtToken: { address, codeHash: codeHash!, creationHash: '0'.repeat(64), blockNumber: block!.number },
  }
}

/** Moves the file of a replaced deployment; undefined if there is none. */
async function keepOldFile(file: string): Promise<void> {
  if (!existsSync(file)) return
  let count = 1
  const old = (): string => `${file.replace(/\.json$/, '')}.old-${count}.json`
  while (existsSync(old())) count++
  await rename(file, old())
}

/** Creates the missing contracts. Faults: `chain/reverted`, `chain/unreachable`, `state/broken`. */
export async function runDeployment(
  options: DeployOptions,
  plan: DeploymentPlan,
  created: (name: ContractName) => void = () => {},
): Promise<Addresses> {
  const { file, suffix } = options
  const { chainId, finished } = plan
  if (finished !== undefined) return finished
  const records = await existingToken(options)
  for (const step of plan.steps) if (step.kept) records[step.name] = step.kept
  for (const step of plan.steps) {
    if (step.kept) continue
    const { name, address, creationHash } = step
    // Not above the block of the creation, from which edges read events.
    const blockNumber = (await createChain(options.rpc).block('latest'))?.number ?? 0
    const sending = { name, address, creationHash, blockNumber }
    await writeUnfinished(file, { chainId, contracts: records, sending })
    records[step.name] = await create(options, step)
    await writeUnfinished(file, { chainId, contracts: records })
    created(step.name)
  }
  const contracts = records as Addresses['contracts']
  const deployedAtBlock = Math.min(...Object.values(contracts).map(({ blockNumber }) => blockNumber))
  const suffixNode = nodeOf(suffix)
  const addresses: Addresses = {
    format: 2,
    paymentFormat: 2,
    chainId,
    suffix,
    suffixNode,
    deployedAtBlock,
    contracts,
  }
  await keepOldFile(file)
  await writeWhole(file, `${JSON.stringify(addresses, null, 2)}\n`)
  await rm(unfinished(file), { force: true })
  return addresses
}

/** Plans and deploys, for a chain where nobody needs to agree first. */
export async function deployContracts(options: DeployOptions): Promise<Addresses> {
  return runDeployment(options, await planDeployment(options))
}
