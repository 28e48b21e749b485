// Remembers the edges of each network, so that commands find them while its chain does not answer.

import { hash } from 'node:crypto'
import { join } from 'node:path'
import { withoutFault } from '../../base/fault.ts'
import { cacheFolder } from '../../base/io/environment-variables.ts'
import { readOptionalText } from '../../base/io/file.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { withRegisteredEdges } from '../edges/registry-from-edges.ts'
import {
  addressesOf,
  isDevnet,
  type Network,
  parseProfile,
  writeProfile,
} from '../network/network-profile.ts'
import type { Patience } from '../wallet/chain-access.ts'

async function readKnown(network: Network) {
  const addresses = await addressesOf(network)
  // Test networks may have equal addresses on different chains.
  const key = hash('sha256', `${networkIdOf(addresses)} ${network.rpc}`)
  const file = join(cacheFolder(), 'edges', `${key}.json`)
  const remembered: Network['edges'] = await readOptionalText(file)
    .then(text => (text === undefined ? [] : parseProfile(text, file).edges))
    .catch(error => withoutFault(error) ?? [])
  const others = network.edges.filter(({ address }) => !remembered.some(edge => edge.address === address))
  const known = remembered.concat(others).map((edge, i) => ({ ...edge, number: i + 1 }))
  return { addresses, file, remembered, known }
}

/** Returns the edges that can be asked for lists. It sends no request. */
export async function knownEdges(network: Network): Promise<Network['edges']> {
  return isDevnet(network) ? network.edges : (await readKnown(network)).known
}

/** Faults of the chain, if neither the profile nor an earlier command knows an edge. */
export async function withKnownEdges(network: Network, patience?: Patience): Promise<Network> {
  if (isDevnet(network)) return network
  const { addresses, file, remembered, known } = await readKnown(network)
  const found = await withRegisteredEdges({ ...network, edges: known }, patience)
  if (found.edges !== known && JSON.stringify(found.edges) !== JSON.stringify(remembered))
    await writeProfile(file, { rpc: '', addresses, edges: found.edges }).catch(withoutFault)
  return found
}
