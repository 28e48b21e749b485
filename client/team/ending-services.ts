// Finds the services that end with a member. Edges do not show those with an access list.

import { withoutFault } from '../../base/fault.ts'
import { nearestEdge, readServices } from '../../features/discovery/client/edge-requests.ts'
import { registrationEntry } from '../../features/discovery/service/read-registration.ts'
import { parseRecordText } from '../../features/discovery/service/record-text.ts'
import { inBatches } from '../edges/in-batches.ts'
import { edgesInRegistry } from '../edges/registry-from-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import type { RemovalChoices, RemovalPlan } from './remove-member.ts'

export interface EndingServices {
  readonly services: readonly string[]
  /** Sites whose services no edge returned. */
  readonly unreadSites: readonly string[]
}

const query = { state: 'any', records: 'all' }

/** Faults of the chain. */
export async function endingServices(
  chain: OpenChain,
  { member, accounts, keys, deployKeys, writableSites }: RemovalPlan,
  { keepsKeys }: RemovalChoices,
): Promise<EndingServices> {
  const [first] = writableSites
  // No command registers a service with the key of an edge.
  if (first === undefined || member.role === 'edge') return { services: [], unreadSites: [] }
  const nearest = await nearestEdge(await edgesInRegistry(chain), first).catch(withoutFault)
  if (nearest === undefined) return { services: [], unreadSites: writableSites }
  const signers = [...accounts, ...(keepsKeys ? [] : [...keys, ...deployKeys].map(({ account }) => account))]
  const found = await inBatches(writableSites, site =>
    readServices(nearest.edge, site, query)
      .then(({ records = [] }) => servicesBy(signers, records))
      .catch(withoutFault),
  )
  return {
    services: found.flatMap(names => names ?? []),
    unreadSites: writableSites.filter((_, i) => found[i] === undefined),
  }
}

/** Returns the services of which one of the signers has admitted a machine. Fault bytes/malformed. */
export function servicesBy(signers: readonly string[], records: readonly string[]): string[] {
  const names = records.flatMap(text => {
    const entry = registrationEntry(parseRecordText(text))
    return entry !== undefined && 'signer' in entry && signers.includes(entry.signer)
      ? `${JSON.stringify(entry.name)} of ${entry.domain}`
      : []
  })
  return [...new Set(names)]
}
