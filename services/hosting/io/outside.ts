// Decides what the applications of this machine may reach, and what it grants them.

import { getServers } from 'node:dns'
import type { MachineTerms } from '../../../base/api/hosting.ts'
import { createGuard, lookupBy } from '../../../base/io/public-address.ts'
import { createOriginRules } from '../../../edge/io/origin/origin-rules.ts'
import type { Host } from '../../host.ts'
import type { Internet } from './internet-proxy.ts'
import type { Links, Outside } from './links.ts'
import { isInstalled } from './run-tool.ts'

/** The pods of a cluster have its network policies in place of these ways, and always have limits. */
export function grantedTerms(
  { settings, isPrivateNetwork }: Pick<Host, 'settings' | 'isPrivateNetwork'>,
  hasNft = isInstalled('nft'),
): MachineTerms {
  const internet = settings['hosting.internet']
  const allowsUnlimited = isPrivateNetwork && settings['hosting.engine'] === 'podman'
  const isDirect = allowsUnlimited && internet !== 'off' && hasNft
  const outgoing = isDirect ? 'direct' : internet === 'on' ? 'proxy' : 'none'
  return { allowsUnlimited, memoryBytes: settings['hosting.memoryBytesMax'], outgoing }
}

export function outsideOf(host: Host, links: Links): Outside {
  const outgoing = { permits: host.origins.guard.permits, nameServers: getServers }
  return {
    links,
    internet: host.settings['hosting.internet'] === 'on' ? proxyRulesOf(host) : undefined,
    outgoing: grantedTerms(host).outgoing === 'direct' ? outgoing : undefined,
  }
}

/** The private networks of origins are closed to the applications of strangers. */
function proxyRulesOf(host: Host): Internet {
  const { settings, peers } = host
  const isOurs = (address: string): boolean =>
    peers.live().some(edge => edge.address === address || edge.ipv6 === address)
  const guard = createGuard({ allowed: [], isOurs })
  const { refuses } = createOriginRules(host, { suffix: settings['edge.suffix'], isOurs })
  return { refuses, permits: guard.permits, lookup: lookupBy(guard) }
}
