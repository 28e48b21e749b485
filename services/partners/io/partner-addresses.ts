// Decides which addresses an edge contacts for another team, which chooses them.

import { createGuard } from '../../../base/io/public-address.ts'
import { permittedAddresses } from '../../health/server-target.ts'
import type { BaseHost } from '../../host.ts'

/**
 * `origin.privateNetworks` opens a private network to this team's own sites. It counts for partners only if the edge
 * itself has no public address.
 */
export function partnerAddresses(host: Pick<BaseHost, 'settings'>): (address: string) => boolean {
  const isPermitted = permittedAddresses(host)
  const { permits: isPublic } = createGuard({ allowed: [], isOurs: () => false, ownNetworks: () => [] })
  return address => isPermitted(address) && (isPublic(address) || !isPublic(host.settings['edge.address']))
}
