// Answers what a registry asks about a claimed domain before it delegates: SOA, NS, the addresses of the name servers,
// and the keys if the claimant has signed the zone.
//
// Some registries accept name servers only if these already answer with authority: DENIC for .de, and nic.ru wants the
// NS set to equal the request. The set is the one that the commands print. Nothing else is answered, because a claim
// alone proves nothing, and a domain with several claimants stays refused. So does one for which resolvers ask the
// edges already: anybody could claim a released domain, and lead them to a server of their own by the NS set.

import { LRUCache } from 'lru-cache'
import { withoutFault } from '../../base/fault.ts'
import { isServerOfSuffix, tokenPattern } from '../../base/name-server-pair.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { domainCharsMax, type NameServer } from '../../registry-contract/names/name-servers.ts'
import type { Registry } from '../../registry-contract/names/registry.ts'
import type { Respond } from '../../resolver/authoritative/responder.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { keyRecords } from '../../resolver/changes/key-records.ts'
import type { LookupResult } from '../../resolver/delegation/iterative-lookup.ts'
import { refusedQuestion } from '../../resolver/delegation/report-refused-names.ts'
import { claimsTo } from '../../resolver/delegation/sorted-claims.ts'
import type { SigningKey } from '../../resolver/dnssec/dnskey.ts'
import { signOnline } from '../../resolver/dnssec/online-signed-zone.ts'
import { createOnlineSigner, defaultOnlineOptions } from '../../resolver/dnssec/online-signer.ts'
import { types } from '../../resolver/wire/codes.ts'
import { labelsOf, nameText, parseName } from '../../resolver/wire/name.ts'
import { createDomainZone } from '../../resolver/zone/domain-zone.ts'
import { rrsetsOf } from '../../resolver/zone/rrset.ts'
import type { Ttls } from '../../resolver/zone/suffix-zone.ts'
import type { Zone } from '../../resolver/zone/zone.ts'

export interface ClaimedDomainsOptions {
  readonly registry: Pick<Registry, 'claims' | 'edges'>
  readonly ttls: Ttls
  readonly nowS: () => number
  readonly respondWith: (zones: () => readonly Zone[]) => Respond
  /** Whether a look-up has found that the parent sends no resolver to the edges for a domain. */
  readonly isElsewhere: (domain: string) => boolean
  /** Returns the name servers that the claimant is told to enter. */
  readonly serversOf: (claim: ClaimEntry) => readonly NameServer[]
  readonly logOf: (claim: ClaimEntry) => ChangeLog | undefined
  /** Returns the zone-signing keys, if this edge has them. */
  readonly keysOf: (log: ChangeLog) => readonly SigningKey[] | undefined
}

interface ClaimedZone {
  readonly zones: readonly [Zone]
  readonly servers: readonly NameServer[]
  /** Inputs of the zone, which is rebuilt when one is replaced. */
  readonly sources: readonly unknown[]
  /** Whether the claimant has signed the zone but its key has not arrived yet. */
  readonly lacksKey: boolean
}

/** Registries check a domain several times within minutes. */
const zonesMax = 100
const keyRetryMs = 5000
/** The name servers also depend on the team, and on the releases of the edges. */
const keptMs = 60_000
const ttlS = 3600
const apexTypes: ReadonlySet<number> = new Set([types.SOA, types.NS, types.DNSKEY])
/** Zonemaster asks for such a name to see a signed denial. No zone has one, so the denial hides no record. */
const probePattern = /^xx--[0-9a-z]+--xx\.(.+)$/
const hostPattern = /^ns\d\.[0-9a-z]{32}\.(.+)$/

export function withAddresses<Edge extends { address: string; ipv6: string }>(edge: Edge) {
  return { ...edge, addresses: [edge.address, edge.ipv6].filter(text => text !== '') }
}

/** Whether resolvers ask edges for a domain, or for a zone above it. A host without glue is known by its name. */
export function leadsToEdges(
  finding: LookupResult,
  suffix: string,
  isEdge: (address: string) => boolean,
): boolean {
  const hosts = finding.kind === 'undelegated' ? [] : (finding.hosts ?? [])
  return hosts.some(({ name, addresses }) => {
    if (isServerOfSuffix(nameText(name).slice(0, -1), suffix)) return true
    return addresses.length > 0
      ? addresses.some(isEdge)
      : labelsOf(name).some(label => tokenPattern.test(label))
  })
}

export function withClaimedDomains(respond: Respond, options: ClaimedDomainsOptions): Respond {
  const { registry, logOf, isElsewhere } = options
  const cache = new LRUCache<string, ClaimedZone>({ max: zonesMax })
  const zoneAt = (domain: string): ClaimedZone | undefined => {
    const claims = domain.length > domainCharsMax ? [] : claimsTo(registry.claims(), domain)
    if (claims.length !== 1 || !isElsewhere(domain)) return undefined
    const claim = claims[0]!
    const sources = [claim, registry.edges(), logOf(claim)?.digest]
    const kept = cache.get(domain)
    if (kept?.sources.every((source, i) => source === sources[i])) return kept
    const made = { ...createClaimedZone(claim, options), sources }
    cache.set(domain, made, { ttl: made.lacksKey ? keyRetryMs : keptMs })
    return made
  }
  const zoneFor = ({ name, type }: { name: string; type: number }): ClaimedZone | undefined => {
    const domain = hostPattern.exec(name)?.[1]
    const above = domain === undefined ? undefined : zoneAt(domain)
    if (above?.servers.some(({ host }) => host === name)) return above
    const probed = probePattern.exec(name)?.[1]
    if (probed !== undefined) return zoneAt(probed)
    const own = apexTypes.has(type) ? zoneAt(name) : undefined
    // Commands take an empty answer for DNSKEY to mean that the served zone has no keys.
    return type === types.DNSKEY && own?.zones[0].denial === undefined ? undefined : own
  }
  let asked: readonly Zone[] = []
  const respondClaimed = options.respondWith(() => asked)
  return (packet, client, transport) => {
    const answer = respond(packet, client, transport)
    const refused = refusedQuestion(answer)
    const claimed = refused && zoneFor(refused)
    if (claimed === undefined) return answer
    asked = claimed.zones
    return respondClaimed(packet, client, transport)
  }
}

function createClaimedZone(
  claim: ClaimEntry,
  { serversOf, ttls, logOf, keysOf, nowS }: ClaimedDomainsOptions,
): Omit<ClaimedZone, 'sources'> {
  const log = logOf(claim)
  const servers = serversOf(claim)
  const hosts = servers.map(({ host, addresses }) => ({ name: parseName(host), addresses }))
  const names = { site: () => undefined, serial: () => 1 }
  const zone = createDomainZone({ domain: claim.name, site: undefined, names, hosts, ttlS, ttls })
  const keys = log?.settings.signing ? keysOf(log) : undefined
  const signed = keys && signedZone(zone, log!, keys, nowS)
  return { zones: [signed ?? zone], servers, lacksKey: Boolean(log?.settings.signing) && keys === undefined }
}

/** Signs denials that cover one name only, so that none can later hide the owner's records (RFC 8198). */
function signedZone(
  zone: Zone,
  log: ChangeLog,
  keys: readonly SigningKey[],
  nowS: () => number,
): Zone | undefined {
  try {
    const signer = createOnlineSigner({ ...defaultOnlineOptions, keys, cacheMax: 32 })
    return signOnline(zone, {
      denial: 'compact',
      signer,
      // The owner has signed the keys.
      keySigner: { ...signer, sign: set => set },
      keySets: rrsetsOf(keyRecords(log)),
      nowS,
    })
  } catch (error) {
    return withoutFault(error)
  }
}
