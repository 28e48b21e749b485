// Decides what the applications of this machine may reach, and what it grants them.

import { getServers } from 'node:dns'
import { networkInterfaces } from 'node:os'
import { isOwnEdge, reachedAt } from '../../../../base/io/own-edge.ts'
import { createGuard, lookupBy } from '../../../../base/io/public-address.ts'
import { createOriginRules } from '../../../../edge/io/origin/origin-rules.ts'
import { applicationSource } from '../../../../edge/sites/applications.ts'
import type { Host } from '../../../../services/host.ts'
import type { MachineTerms } from '../../api.ts'
import type { Internet } from './internet-proxy.ts'
import type { Links, Outgoing, Outside } from './links.ts'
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
  const outgoing = {
    permits: host.origins.guard.permits,
    nameServers: getServers,
    routeToSites: siteRoutesOf(host),
  }
  return {
    links,
    internet: host.settings['hosting.internet'] === 'on' ? proxyRulesOf(host) : undefined,
    outgoing: grantedTerms(host).outgoing === 'direct' ? outgoing : undefined,
  }
}

/** Applications call their own public URL, as WordPress does for scheduled tasks. They count as ordinary visitors. */
export function siteRoutesOf(
  { peers }: Pick<Host, 'peers'>,
  isLocal = (address: string) =>
    Object.values(networkInterfaces())
      .flat()
      .some(one => one?.address === address),
): NonNullable<Outgoing['routeToSites']> {
  return (address, port) => {
    const edges = peers.members().filter(edge => edge.address === address)
    const listener = edges.find(({ httpPort, httpsPort }) => port === httpPort || port === httpsPort)
    // A proxy in front of an edge has the ports of browsers.
    if (edges.length === 0 || (listener === undefined && port !== 80 && port !== 443)) return undefined
    if (isLocal(address)) return { host: address, localAddress: applicationSource }
    if (!isOwnEdge(address, port)) return { host: address }
    return { ...reachedAt(address, port), localAddress: applicationSource }
  }
}

/** The private networks of origins are closed to untrusted applications. */
function proxyRulesOf(host: Host): Internet {
  const { settings, peers } = host
  const isOurs = (address: string): boolean =>
    peers.live().some(edge => edge.address === address || edge.ipv6 === address)
  const guard = createGuard({ allowed: [], isOurs })
  const { refuses } = createOriginRules(host, { suffix: settings['edge.suffix'], isOurs })
  return { refuses, permits: guard.permits, lookup: lookupBy(guard) }
}
