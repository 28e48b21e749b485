// Decides whether enough other edges store a site for this edge to drop its copy.

import { withoutFault } from '../../base/fault.ts'
import { rendezvousWeight } from '../../base/rendezvous-hash.ts'
import type { Network } from '../live-network.ts'

/**
 * Only complete copies count, at edges that come before this one in the order of responsibility. That order is the same
 * everywhere, so two edges never count on each other. An edge that does not serve keeps its copy.
 */
export async function hasEnoughOtherCopies(
  network: Pick<Network, 'self' | 'providers'>,
  root: string,
  replicas: number,
): Promise<boolean> {
  const self = network.self()
  if (self === undefined) return false
  const holders = (await network.providers(root).catch(withoutFault)) ?? []
  const weight = rendezvousWeight(root, self.peer)
  return holders.filter(({ peer }) => rendezvousWeight(root, peer) > weight).length >= replicas
}
