// Finds the services that some accounts have admitted. Edges do not show those with an access list.

import { withoutFault } from '../../../base/fault.ts'
import { inBatches } from '../../../client/edges/in-batches.ts'
import { edgesInRegistry } from '../../../client/edges/registry-from-edges.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { registrationEntry } from '../service/read-registration.ts'
import { parseRecordText } from '../service/record-text.ts'
import { nearestEdge, readServices } from './edge-requests.ts'

const query = { state: 'any', records: 'all' }

/** Returns the names for each site, or undefined if no edge has returned its services. Faults of the chain. */
export async function signedServices(chain: OpenChain, signers: readonly string[], sites: readonly string[]) {
  const nearest = await nearestEdge(await edgesInRegistry(chain), sites[0]!).catch(withoutFault)
  if (nearest === undefined) return sites.map(() => undefined)
  return inBatches(sites, site =>
    readServices(nearest.edge, site, query)
      .then(({ records = [] }) => servicesBy(signers, records))
      .catch(withoutFault),
  )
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
