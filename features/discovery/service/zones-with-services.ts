// The zones with the services of sites whose owners publish a signed zone (resolver/zone/dns-sd-zones.ts).

import { childOf, type Name, nameBytesMax } from '../../../resolver/wire/name.ts'
import type { Zone } from '../../../resolver/zone/zone.ts'

export interface ZonesBelowOptions {
  /** Returns all zones except that of the suffix. The array is the same until one changes. */
  readonly zones: () => readonly Zone[]
  /** Returns the registered name of the site that a zone belongs to. */
  readonly labelOf: (apex: Name) => string | undefined
  /** Domains with services of a site: `lab.mysite`. */
  readonly domainsOf: (label: string) => readonly string[]
  /** The result changes whenever that of `domainsOf` may. */
  readonly version: () => number
  readonly create: (site: Name, label: string, domain: string) => Zone
}

/** Returns `zones()` and the zones below signed ones; the same array until one changes. */
export function withZonesBelow(options: ZonesBelowOptions): () => readonly Zone[] {
  const { zones, labelOf, domainsOf, version, create } = options
  let known: readonly Zone[] | undefined
  let knownVersion = -1
  let below = new Map<string, Zone>()
  let all: readonly Zone[] = []
  return () => {
    const own = zones()
    const now = version()
    if (own === known && now === knownVersion) return all
    const wanted = new Map<string, Zone>()
    for (const parent of own) {
      const { apex, denial } = parent
      const label = denial === undefined ? undefined : labelOf(apex)
      if (label === undefined) continue
      for (const domain of new Set(domainsOf(label).flatMap(firstBelow))) {
        if (apex.length + 1 + domain.length > nameBytesMax) continue
        // A zone that the edges sign has the services itself, unless it delegates their domain.
        if (parent.signsServices && parent.node(childOf(domain, apex), apex)?.cut === undefined) continue
        const key = `${domain} ${apex}`
        const zone = below.get(key) ?? create(apex, label, domain)
        if (!own.some(other => other.apex === zone.apex)) wanted.set(key, zone)
      }
    }
    const isSame =
      own === known && wanted.size === below.size && [...wanted.keys()].every(key => below.has(key))
    if (!isSame) all = wanted.size === 0 ? own : [...own, ...wanted.values()]
    known = own
    knownVersion = now
    below = wanted
    return all
  }
}

/** Returns the label directly below the site, or none for a service of the site itself. */
function firstBelow(domain: string): string[] {
  const labels = domain.split('.')
  return labels.length < 2 ? [] : [labels.at(-2)!]
}
