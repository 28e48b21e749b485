// Signs a zone in advance for a server of another team, which gets no key (docs/design/backups.md).

import type { Work } from '../../base/work-in-steps.ts'
import { signingKeyOf } from '../dnssec/dnskey.ts'
import { nsec3Hash, nsec3Owner } from '../dnssec/nsec.ts'
import { createOnlineSigner, type OnlineSigner } from '../dnssec/online-signer.ts'
import type { LogSource } from '../replica/zone-sources.ts'
import { type CopiedRecords, copiedLines } from '../transfer/copied-zone.ts'
import { types } from '../wire/codes.ts'
import { foldCase, type Name, parseName } from '../wire/name.ts'
import { absoluteName } from '../wire/zone-file-words.ts'
import type { EdgeAddress } from '../zone/edge-name-servers.ts'
import type { Zone } from '../zone/zone.ts'
import { zoneOfRecords } from './build-served-zone.ts'
import { createPool, type ServerKnowledge } from './choose-servers.ts'
import { addressRecords } from './generated-set.ts'
import { familyOf } from './host-addresses.ts'
import type { Server } from './surroundings.ts'
import { type Audience, isPresigned, type NameContent, ZoneRecords } from './zone-records.ts'
import { presignedView } from './zone-view.ts'

export type Healthy = ServerKnowledge['healthy']

export interface CopyTerms {
  /** The edge that gets the copy. */
  readonly edge: EdgeAddress
  /** Sites that it may name itself for. */
  readonly sites: readonly { readonly name: string; readonly hosts: readonly string[] }[]
  readonly healthy: Healthy
  readonly signer: OnlineSigner | undefined
  readonly nowS: number
}

/** A signer serves for one day, so every copy has at least 15 days left. */
const lifetimeS = 16 * 86_400
/** A copy is renewed only when the day changes, so it must outlast a correction of the clock within one day. */
const leadS = 86_400 + 3600

/** Returns undefined for a zone that the edges do not sign. */
export function createCopySigner({ keys, log }: LogSource): OnlineSigner | undefined {
  if (keys.length === 0) return undefined
  const cacheMax = 4096 + 4 * log.names.recordCount
  return createOnlineSigner({ keys: keys.map(signingKeyOf), lifetimeS, leadS, cacheMax })
}

/** Throws a Fault for invalid records. */
export function* copyZone(source: LogSource, terms: CopyTerms): Work<CopiedRecords> {
  const records: string[] = []
  for (const set of zoneWith(source, source.around.edges, terms).sets!()) {
    records.push(...copiedLines(set))
    yield
  }
  const sites = terms.sites.map(({ name, hosts }) => ({ name, hosts, records: [] as string[] }))
  // The two versions of a host may have different types, and so different NSEC3 records.
  const ownersOf = (host: Name): Name[] =>
    terms.signer ? [host, foldCase(nsec3Owner(nsec3Hash(host), source.log.apex))] : [host]
  const siteAt = new Map<Name, (typeof sites)[number]>(
    sites.flatMap(site =>
      site.hosts.flatMap(host => ownersOf(parseName(host)).map(owner => [owner, site] as const)),
    ),
  )
  for (const set of sites.length === 0 ? [] : zoneWith(source, [terms.edge], terms).sets!()) {
    siteAt.get(foldCase(set.name))?.records.push(...copiedLines(set))
    yield
  }
  return { records, sites }
}

/** Returns the servers of each host that has a health check. */
export function checkedHosts({ log, around, hosts, keys }: LogSource): (readonly Server[])[] {
  if (isPresigned(log)) return []
  const records = new ZoneRecords(log, around, keys.length > 0, hosts)
  return log.names.marked('check').flatMap(name => {
    const { chosen } = records.at(name)
    return chosen?.kind === 'servers' ? [chosen.servers] : []
  })
}

/** Returns the addresses of a host that the edges give out now. */
export function addressesInUse(servers: readonly Server[], healthy: Healthy): string[] {
  const families = [...Map.groupBy(servers, ({ address }) => familyOf(address)).values()]
  return families.flatMap(family => {
    const serversInUse = createPool(family, healthy)
    return serversInUse().map(({ address }) => address)
  })
}

/** A partner runs no health checks, so its copy has the result of the owner's. */
class CheckedRecords extends ZoneRecords {
  readonly #healthy: Healthy

  constructor(healthy: Healthy, ...zone: ConstructorParameters<typeof ZoneRecords>) {
    super(...zone)
    this.#healthy = healthy
  }

  override at(name: string, audience?: Audience): NameContent {
    const { records, chosen } = super.at(name, audience)
    if (chosen?.kind !== 'servers') return { records, chosen }
    const owner = absoluteName(name, this.log.apex)
    const others = records.filter(({ type }) => type !== types.A && type !== types.AAAA)
    const addresses = addressesInUse(chosen.servers, this.#healthy)
    return { records: [...others, ...addresses.flatMap(one => addressRecords(owner, chosen.ttlS, one))] }
  }
}

function zoneWith({ log, around }: LogSource, edges: readonly EdgeAddress[], terms: CopyTerms): Zone {
  const { healthy, signer, nowS } = terms
  if (isPresigned(log)) return presignedView(log)
  return zoneOfRecords(new CheckedRecords(healthy, log, { ...around, edges }, signer !== undefined), {
    names: { site: () => undefined, serial: () => 0 },
    knowledge: { healthy, rttMs: () => undefined },
    signerFor: signer && (() => signer),
    nowS: () => nowS,
  })
}
