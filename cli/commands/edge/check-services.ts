// Chooses the services of others that an edge uses, for `inxt doctor`. No other one is contacted.

import { type Checks, notApplicable, orElse } from '../../../client/checks/check-result.ts'
import {
  beaconList,
  checkServices,
  endpointList,
  ensLists,
  indexerList,
  ipfsLists,
} from '../../../client/checks/outside-services.ts'
import { asWarning } from '../../../client/checks/verdict.ts'
import { featureSetting, type Settings } from '../../../config/all-settings.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import { readFollowedSources } from '../../../services/content/io/followed-roots.ts'

/** Returns warnings at worst, because the edge goes on serving. `addresses` are unknown without a chain. */
export async function checkEdgeServices(
  settings: Settings,
  folder: string,
  addresses: Addresses | undefined,
): Promise<Checks> {
  const sources = await readFollowedSources(folder)
  const lists = [indexerList(`${featureSetting(settings, 'ipfs.indexers') ?? ''}`)]
  if (sources.length > 0) lists.push(...ipfsLists(settings))
  if (sources.some(source => source.endsWith('.eth'))) lists.push(...ensLists(settings))
  if (addresses !== undefined && addresses.builtIn === undefined) {
    const endpoints = (name: 'chain.rpc' | 'chain.publicRpc') =>
      endpointList(name, settings[name], addresses.chainId, addresses.contracts.NameRegistry.address)
    // The check of the machine covers a single endpoint.
    if (settings['chain.rpc'].includes(',')) lists.push(endpoints('chain.rpc'))
    lists.push(endpoints('chain.publicRpc'), beaconList('chain.beacon', settings['chain.beacon']))
  }
  return orElse((await checkServices(lists)).map(asWarning), notApplicable)
}
