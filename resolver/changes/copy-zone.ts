// Signs a zone in advance for a server of another team, which gets no key (docs/decisions/0108).

import type { ZoneCopy } from '../../base/api/partners.ts'
import type { Work } from '../../base/work-in-steps.ts'
import { signingKeyOf } from '../dnssec/dnskey.ts'
import { createOnlineSigner, type OnlineSigner } from '../dnssec/online-signer.ts'
import type { LogSource } from '../replica/zone-sources.ts'
import { copiedLines } from '../transfer/copied-zone.ts'
import { foldCase, type Name, parseName } from '../wire/name.ts'
import type { EdgeAddress } from '../zone/edge-name-servers.ts'
import type { Zone } from '../zone/zone.ts'
import { zoneOfRecords } from './build-served-zone.ts'
import { isPresigned, ZoneRecords } from './zone-records.ts'
import { presignedView } from './zone-view.ts'

export interface CopyTerms {
  /** The edge that gets the copy. */
  readonly edge: EdgeAddress
  /** Sites that it may name itself for. */
  readonly sites: readonly { readonly name: string; readonly hosts: readonly string[] }[]
  readonly signer: OnlineSigner | undefined
  readonly nowS: number
}

/** A signer serves for one day, so every copy has at least 15 days left. */
const lifetimeS = 16 * 86_400

/** Returns undefined for a zone that the edges do not sign. */
export function createCopySigner({ keys, log }: LogSource): OnlineSigner | undefined {
  if (keys.length === 0) return undefined
  const cacheMax = 4096 + 4 * log.names.recordCount
  return createOnlineSigner({ keys: keys.map(signingKeyOf), lifetimeS, leadS: 3600, cacheMax })
}

/** Throws a Fault for invalid records. */
export function* copyZone(source: LogSource, terms: CopyTerms): Work<Pick<ZoneCopy, 'records' | 'sites'>> {
  const records: string[] = []
  for (const set of zoneWith(source, source.around.edges, terms).sets!()) {
    records.push(...copiedLines(set))
    yield
  }
  const sites = terms.sites.map(({ name, hosts }) => ({ name, hosts, records: [] as string[] }))
  const siteAt = new Map<Name, (typeof sites)[number]>(
    sites.flatMap(site => site.hosts.map(host => [parseName(host), site] as const)),
  )
  for (const set of sites.length === 0 ? [] : zoneWith(source, [terms.edge], terms).sets!()) {
    siteAt.get(foldCase(set.name))?.records.push(...copiedLines(set))
    yield
  }
  return { records, sites }
}

function zoneWith({ log, around }: LogSource, edges: readonly EdgeAddress[], terms: CopyTerms): Zone {
  const { signer, nowS } = terms
  if (isPresigned(log)) return presignedView(log)
  return zoneOfRecords(new ZoneRecords(log, { ...around, edges }, signer !== undefined), {
    names: { site: () => undefined, serial: () => 0 },
    knowledge: { healthy: servers => servers, rttMs: () => undefined },
    signerFor: signer && (() => signer),
    nowS: () => nowS,
  })
}
