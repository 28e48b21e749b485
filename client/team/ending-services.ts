// Finds the services that end with a member.

import { featureStep } from '../feature-steps.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import type { RemovalChoices, RemovalPlan } from './remove-member.ts'

export interface EndingServices {
  readonly services: readonly string[]
  /** Sites whose services no edge returned. */
  readonly unreadSites: readonly string[]
}

/** Faults of the chain. */
export async function endingServices(
  chain: OpenChain,
  { member, accounts, keys, deployKeys, writableSites }: RemovalPlan,
  { keepsKeys }: RemovalChoices,
): Promise<EndingServices> {
  const find = featureStep('signedServices')
  // No command registers a service with the key of an edge.
  if (find === undefined || writableSites.length === 0 || member.role === 'edge')
    return { services: [], unreadSites: [] }
  const signers = [...accounts, ...(keepsKeys ? [] : [...keys, ...deployKeys].map(({ account }) => account))]
  const found = await find(chain, signers, writableSites)
  return {
    services: found.flatMap(names => names ?? []),
    unreadSites: writableSites.filter((_, i) => found[i] === undefined),
  }
}
