// Refuses private services on an open network. Any edge may be a name server of the suffix, so all get every service.

import { Fault } from '../../base/fault.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { addressesOf, type Network } from '../network/network-profile.ts'

/** The edges of a devnet are on this machine. Faults: input/invalid, and those of `addressesOf`. */
export async function refusePrivateIfOpen(network: Network): Promise<void> {
  const isLocal = network.edges.length > 0 && network.edges.every(({ address }) => address.startsWith('127.'))
  if (isLocal || isPrivateNetwork(await addressesOf(network))) return
  throw new Fault('input/invalid', '--allow cannot keep services private on an open network', {
    meaning:
      'Anybody can run an edge, and every edge gets them to answer DNS queries. Nothing was registered.',
    hint: 'Register private services in a private network.',
  })
}
