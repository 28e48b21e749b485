// The names of the registry, as zones see them.

import type { Settings } from '../../config/all-settings.ts'
import type { NameEntry } from '../../registry-contract/names/name-entry.ts'
import type { Names, Site } from '../../resolver/zone/registered-names.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { Network } from '../../services/live-network.ts'
import type { CidSubdomains } from '../../services/publish/roots-with-subdomain.ts'
import { hasDnslink } from './dnslink.ts'

export function createNames(
  { settings }: EdgeContext,
  network: Network,
  pages: CidSubdomains | undefined,
  given: Required<Pick<Names, 'service' | 'challenges' | 'hasStartPage' | 'admittedByToken'>>,
): Names {
  return {
    ...given,
    ...(pages && { isRoot: pages.isRoot }),
    site(label) {
      const name = network.name(label)
      return name && siteOfName(settings, network, name)
    },
    isStale: () => !network.standing.isCurrent,
    serial: () => network.follower.registry.head()?.number ?? 0,
  }
}

export function siteOfName(settings: Settings, network: Network, name: NameEntry): Site {
  return { contentCid: network.rootOf(name), hasDnslink: hasDnslink(settings, name), sequence: name.sequence }
}
