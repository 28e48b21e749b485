// Puts together the zone that an edge answers from, out of the change log of a domain.

import { isFault } from '../../base/fault.ts'
import { signOnline } from '../dnssec/online-signed-zone.ts'
import type { OnlineSigner } from '../dnssec/online-signer.ts'
import { signedTransfer } from '../dnssec/signed-transfer.ts'
import { types } from '../wire/codes.ts'
import type { Name } from '../wire/name.ts'
import { withChallenges } from '../zone/acme-challenges.ts'
import { withServices } from '../zone/dns-sd-zones.ts'
import type { Names } from '../zone/registered-names.ts'
import type { Rrset } from '../zone/rrset.ts'
import { createUnavailableZone, type Zone, type ZoneNode } from '../zone/zone.ts'
import { admittedList } from './change.ts'
import type { ChangeLog } from './change-log.ts'
import { type ServerKnowledge, withChosenAddresses } from './choose-servers.ts'
import { keyRecords } from './key-records.ts'
import type { CheckedServer, Surroundings } from './surroundings.ts'
import { type Audience, isPresigned, ZoneRecords } from './zone-records.ts'
import { plainView, presignedView } from './zone-view.ts'

export interface BuildOptions {
  readonly names: Names
  readonly knowledge: ServerKnowledge
  /** Returns the signer for a zone with this many records. The zone is unsigned without it. */
  readonly signerFor: ((records: number) => OnlineSigner) | undefined
  readonly nowS: () => number
}

export interface BuiltZone {
  readonly zone: Zone
  /** Returns the zone that transfers show, if that may differ from `zone`. */
  readonly transferred?: () => Zone
  /** Hosts that serve a site. The same object for as long as they are unchanged. */
  readonly sites: ReadonlyMap<Name, string>
  /** Servers with a health check. */
  readonly checked: readonly CheckedServer[]
  readonly problems: readonly string[]
  /** A presigned or unavailable zone has none. */
  readonly content?: ZoneRecords | undefined
}

/** The host of a site has addresses of both families, an HTTPS record and a DNSLink. */
const recordsPerSite = 10
const siteTypes = [types.A, types.AAAA, types.HTTPS]
const bare = { sites: new Map(), checked: [], problems: [] }

/**
 * A zone that cannot be built is unavailable, and says why in `problems`. `earlier` is the content of an earlier
 * version with the same surroundings.
 */
export function buildServedZone(
  log: ChangeLog,
  around: Surroundings,
  options: BuildOptions,
  earlier?: ZoneRecords,
): BuiltZone {
  try {
    if (isPresigned(log)) return { ...bare, zone: presignedView(log) }
    const content = new ZoneRecords(log, around, options.signerFor !== undefined, earlier)
    const zone = zoneOfRecords(content, options)
    const transferred = (): Zone => zoneOfRecords(content, options, 'transfers')
    return {
      zone,
      transferred,
      content,
      sites: content.sites,
      checked: content.checked(),
      problems: content.problems(),
    }
  } catch (error) {
    if (!isFault(error)) throw error
    return {
      ...bare,
      zone: createUnavailableZone(log.apex),
      problems: [`its zone cannot be served: ${error.message}`],
    }
  }
}

export function zoneOfRecords(
  content: ZoneRecords,
  options: BuildOptions,
  audience: Audience = 'answers',
): Zone {
  const { log, around } = content
  const { settings } = log
  const { names, knowledge, signerFor, nowS } = options
  const listed = admittedList(settings)
  const admitted = listed && new Set(listed)
  const keys = signerFor === undefined ? [] : keyRecords(log, around.lacksDs)
  const view = plainView(log, {
    generated: audience === 'answers' ? content.generated : content.transferredNames(),
    at(name) {
      const { records, chosen, hasSiteHttps = false } = content.at(name, audience)
      const answering =
        chosen &&
        ((node: ZoneNode) => withChosenAddresses(node, chosen, { knowledge, admitted, hasSiteHttps }))
      return { records: name === '@' ? [...records, ...keys] : records, answering }
    },
  })
  const unsigned = withServices(withChallenges(view, names), around.site, names)
  if (signerFor === undefined) return unsigned
  const own = signerFor(log.names.recordCount + recordsPerSite * content.sites.size)
  // The key-signing key is elsewhere, so its sets come signed.
  const sign = (set: Rrset): Rrset => (set.signatures.length > 0 ? set : own.sign(set, nowS()))
  const signer = { ...own, sign }
  const site = { ttlS: around.addressTtlS, types: () => siteTypes }
  return {
    // Compact denial would cost as many signatures, and lose NXDOMAIN (docs/design/dns.md).
    ...signOnline(unsigned, { denial: 'covering', signer, keySigner: signer, keySets: [], nowS, site }),
    signsServices: true,
    sets: () => signedTransfer(view, sign),
  }
}
