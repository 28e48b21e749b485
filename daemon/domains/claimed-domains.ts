// Answers SOA and NS for a claimed domain before its parent delegates it.
//
// Some registries accept name servers only if these already answer with authority: DENIC for .de, and nic.ru wants the
// NS set to equal the request. The set is the one that `inxt domain claim` prints. Nothing else is answered, because a
// claim alone proves nothing, and a domain with several claimants stays refused.

import { LRUCache } from 'lru-cache'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { nameServersOf } from '../../registry-contract/names/name-servers.ts'
import type { Registry } from '../../registry-contract/names/registry.ts'
import type { Respond } from '../../resolver/authoritative/responder.ts'
import { refusedQuestion } from '../../resolver/delegation/report-refused-names.ts'
import { claimsTo } from '../../resolver/delegation/sorted-claims.ts'
import { types } from '../../resolver/wire/codes.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { createDomainZone } from '../../resolver/zone/domain-zone.ts'
import type { Ttls } from '../../resolver/zone/suffix-zone.ts'
import type { Zone } from '../../resolver/zone/zone.ts'

export interface ClaimedDomainsOptions {
  readonly registry: Pick<Registry, 'claims' | 'edges'>
  readonly ttls: Ttls
  readonly respondWith: (zones: () => readonly Zone[]) => Respond
}

/** The host names `ns1.TOKEN.DOMAIN` must fit into 253 characters, and anybody can claim a longer domain. */
export const domainCharsMax = 216
/** Registries check a domain several times within minutes. */
const zonesMax = 100
const ttlS = 3600
const answered: ReadonlySet<number> = new Set([types.SOA, types.NS])

export function withAddresses<Edge extends { address: string; ipv6: string }>(edge: Edge) {
  return { ...edge, addresses: [edge.address, edge.ipv6].filter(text => text !== '') }
}

export function withClaimedDomains(
  respond: Respond,
  { registry, ttls, respondWith }: ClaimedDomainsOptions,
): Respond {
  const zones = new LRUCache<string, Zone>({ max: zonesMax })
  let list: readonly Zone[] = []
  const add = (claim: ClaimEntry): void => {
    const hosts = nameServersOf(claim, registry.edges().map(withAddresses)).map(({ host, addresses }) => ({
      name: parseName(host),
      addresses,
    }))
    // Without a site, the zone has nothing but its name servers.
    const names = { site: () => undefined, serial: () => 1 }
    zones.set(claim.name, createDomainZone({ domain: claim.name, site: 'site', names, hosts, ttlS, ttls }))
    list = [...zones.values()]
  }
  const respondClaimed = respondWith(() => list)
  return (packet, client, transport) => {
    const answer = respond(packet, client, transport)
    const refused = refusedQuestion(answer)
    if (refused === undefined || !answered.has(refused.type) || refused.name.length > domainCharsMax)
      return answer
    const claims = claimsTo(registry.claims(), refused.name)
    if (claims.length !== 1) return answer
    add(claims[0]!)
    return respondClaimed(packet, client, transport)
  }
}
