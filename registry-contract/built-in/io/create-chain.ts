// Creates the built-in chain of a new private network. Block 0 deploys the contracts and registers the first edge.

import { type KeyObject, randomInt, sign } from 'node:crypto'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { AbiCoder } from 'ethers/abi'
import { getCreateAddress } from 'ethers/address'
import { fromHex, toHex } from '../../../base/bytes.ts'
import { assert } from '../../../base/fault.ts'
import type { Addresses, ContractName } from '../../deployment/contract-addresses.ts'
import { privateChainIds } from '../../deployment/known-chains.ts'
import {
  constructorTypes,
  constructorValues,
  deploymentPresets,
  type Parameters,
} from '../../deployment/parameters.ts'
import { planSteps } from '../../deployment/plan-deployment.ts'
import { compileContracts } from '../../io/deployment/compile.ts'
import type { Call } from '../../io/wallet/contract-reader.ts'
import { type EdgeAddress, memberEdgeCall, signOwner } from '../../io/wallet/edge-transactions.ts'
import { builtInFees } from '../../io/wallet/fees.ts'
import { privateKeySigner } from '../../io/wallet/key-signer.ts'
import { nodeOf } from '../../names/label.ts'
import type { TeamChange } from '../../names/team-change.ts'
import { teamCall } from '../team-changes.ts'
import { resultOf } from './edge-rpc.ts'
import { Ledger } from './ledger.ts'
import { inviteCall, type NewInvitation } from './members.ts'

export interface NewChain {
  /** Empty folder for the new chain. */
  readonly folder: string
  readonly suffix: string
  /** The first edge's identity key, followed by its account's private key and its member name. */
  readonly key: KeyObject
  readonly privateKey: string
  readonly name: string
  readonly place: EdgeAddress
  readonly invitations: readonly NewInvitation[]
  /** The first changes of the team. */
  readonly changes?: readonly TeamChange[]
}

/** Profiles must name Treasury and SlashPolicy. Nobody can call them. */
const deployed = [
  'InxtToken',
  'Treasury',
  'NameRegistry',
  'NameResolver',
  'NameRegistrar',
  'DomainClaims',
  'EdgeRegistry',
  'SlashPolicy',
  'Members',
] as const

/** Edges count only with a stake, so Members pays the smallest one. */
const parameters: Parameters = {
  token: { kind: 'deployer' },
  names: {
    commitmentAgeMinS: 0,
    commitmentAgeMaxS: 86_400,
    premiumStartInxt: 0n,
    rentsInxt: [0n, 0n, 0n, 0n, 0n],
  },
  edges: { stakeMin: 1n, unbondingS: 0, rewardBips: 0 },
  payments: deploymentPresets.production.payments,
}

/** About twice what the largest contract needs. */
const gasLimit = 8_000_000

/** Throws the Faults of the disk. */
export async function createChain(newChain: NewChain): Promise<Addresses> {
  const { folder, suffix, key, place } = newChain
  const wallet = privateKeySigner(newChain.privateKey)
  const chainId = privateChainIds.first + randomInt(privateChainIds.count)
  const steps = await planContracts(newChain, wallet.address)
  const addressOf = (name: (typeof deployed)[number]): string => steps[deployed.indexOf(name)]!.address
  const members = addressOf('Members')
  const edgeRegistry = addressOf('EdgeRegistry')
  const registry = { chainId, contracts: { EdgeRegistry: { address: edgeRegistry } } }
  const proof = await signOwner(registry, members, Math.floor(Date.now() / 1000), bytes =>
    sign(null, bytes, key),
  )
  const calls: Call[] = [
    ...steps.map(({ creation }) => ({ data: creation })),
    memberEdgeCall(members, place, proof),
    ...(newChain.changes ?? []).map(teamCall),
    ...newChain.invitations.map(invitation => inviteCall(members, invitation)),
  ]
  const transactions = await Promise.all(
    calls.map((call, nonce) =>
      wallet.signTransaction({ ...call, ...builtInFees, type: 2, chainId, nonce, gasLimit }),
    ),
  )
  const ledger = await Ledger.open({ folder, chainId, members, edgeRegistry, genesis: undefined, key })
  try {
    const tip = await ledger.seal({ number: 1, sequencer: place.peerKey }, transactions)
    assert('hash' in tip, `block 0 is valid: ${JSON.stringify(tip)}`)
    const entries = steps.slice(0, -1).map(async ({ name, address, creationHash }) => {
      const code = resultOf(await ledger.query('eth_getCode', [address], 0), 'eth_getCode')
      const codeHash = `0x${toHex(keccak_256(fromHex(`${code}`)!))}`
      return [name, { address, codeHash, creationHash, blockNumber: 0 }]
    })
    const contracts = Object.fromEntries(await Promise.all(entries))
    const builtIn = { genesis: tip.hash, members }
    return { format: 2, chainId, suffix, suffixNode: nodeOf(suffix), deployedAtBlock: 0, contracts, builtIn }
  } finally {
    await ledger.close()
  }
}

async function planContracts({ suffix, name: creator }: NewChain, from: string) {
  const artifacts = await compileContracts()
  const encode = (types: readonly string[], values: readonly unknown[]): string =>
    AbiCoder.defaultAbiCoder().encode(types, values).slice(2)
  return planSteps<(typeof deployed)[number]>({
    names: deployed,
    kept: new Map(),
    addressOf: nonce => getCreateAddress({ from, nonce }).toLowerCase(),
    creationOf(name, at) {
      if (name === 'Members') {
        const open = [at.NameRegistry, at.NameResolver, at.NameRegistrar, at.DomainClaims, at.EdgeRegistry]
        const values = [at.InxtToken, at.NameRegistry, at.EdgeRegistry, open, creator]
        return (
          artifacts.Members.bytecode +
          encode(['address', 'address', 'address', 'address[]', 'string'], values)
        )
      }
      // Members has every role, so that no key can mint tokens or change the rules.
      const { Members: all } = at
      const receivers = { governor: all, treasury: all, team: all, company: all, bounty: all }
      const construction = { parameters, receivers, deployer: all, suffix, suffixNode: nodeOf(suffix) }
      const values = constructorValues(name, at as unknown as Record<ContractName, string>, construction)
      const { bytecode } = artifacts[name === 'NameRegistry' ? 'LastingNameRegistry' : name]
      return bytecode + encode(constructorTypes[name], values)
    },
  })
}
