// The hosts of a gateway that get certificates.
//
// Three wildcards cover nearly all of them. They need DNS challenges, so the operator delegates the names of these
// challenges to the gateway. Every other host gets its own certificate at its first visit, if it has a site.

import type { ServedHosts } from '../certificates/io/own-certificates.ts'
import type { Gateway } from './gateway.ts'

export const spaces = ['eth', 'ipfs', 'ipns'] as const

export function gatewayHosts(gateway: Gateway, domain: string, hasWildcards: boolean): ServedHosts {
  return {
    own: [domain, ...(hasWildcards ? spaces.map(space => `*.${space}.${domain}`) : [])],
    // No public authority certifies a name below .eth.
    accepts: async host => !host.endsWith('.eth') && gateway.hasSite(host),
  }
}
