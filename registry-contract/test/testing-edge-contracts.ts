// The contracts about edges on a local chain, for tests: some accounts have INXT and may stake it.

import { compiled, type Devchain, startDevchain } from '../io/deployment/testing-chain.ts'
import { type Contract, contractAt, type ModelChain, openModelChain } from './model-chain.ts'

export interface EdgeContracts {
  readonly chain: Devchain
  readonly model: ModelChain
  readonly edges: Contract
  readonly policy: Contract
  readonly token: Contract
  /** Accounts that may stake. */
  readonly people: readonly string[]
}

export async function openEdgeContracts(peopleCount: number): Promise<EdgeContracts> {
  const chain = await startDevchain()
  const artifacts = await compiled()
  const { EdgeRegistry, SlashPolicy, InxtToken } = chain.addresses.contracts
  const edges = contractAt(EdgeRegistry.address, artifacts.EdgeRegistry)
  const policy = contractAt(SlashPolicy.address, artifacts.SlashPolicy)
  const token = contractAt(InxtToken.address, artifacts.InxtToken)
  const people = await Promise.all(
    Array.from({ length: peopleCount }, async (_, account) => (await chain.wallet(account)).address),
  )
  const ready = await openModelChain(chain.rpc)
  for (const person of people) await ready.send(person, token, 'approve', [edges.address, 2n ** 255n])
  return { chain, model: await openModelChain(chain.rpc), edges, policy, token, people }
}
