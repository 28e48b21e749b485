// Finds the hosts of a zone file that show a site: those with the addresses of edges, and aliases of these.

import { types } from '../wire/codes.ts'
import { foldCase, isWithin, type Name } from '../wire/name.ts'
import type { Zone } from './zone.ts'

const aliasesMax = 4
const found = new WeakMap<Zone, ReadonlyMap<Name, string>>()

/** Returns the label of the site by host. A zone is read once. */
export function siteHostsOf(zone: Zone): ReadonlyMap<Name, string> {
  const known = found.get(zone)
  if (known !== undefined) return known
  const hosts = new Map<Name, string>()
  for (const { name, type } of zone.sets?.() ?? []) {
    const site =
      type === types.A || type === types.CNAME ? siteAt(zone, foldCase(name), aliasesMax) : undefined
    // Only edges that can sign the zone can answer the challenge for a wildcard certificate.
    if (site !== undefined && !(zone.denial && name.startsWith('\x01*'))) hosts.set(foldCase(name), site)
  }
  found.set(zone, hosts)
  return hosts
}

function siteAt(zone: Zone, name: Name, aliasesLeft: number): string | undefined {
  const node = isWithin(name, zone.apex) ? zone.node(name, zone.apex) : undefined
  const addresses = node?.rrset(types.A)
  if (addresses !== undefined && 'site' in addresses) return addresses.hosts ? undefined : addresses.site
  const alias = node?.rrset(types.CNAME)
  const [target] = alias !== undefined && 'data' in alias ? alias.data : []
  return target?.kind === 'host' && aliasesLeft > 0
    ? siteAt(zone, foldCase(target.host), aliasesLeft - 1)
    : undefined
}
