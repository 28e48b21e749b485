// The services of a site in a domain that the edges sign.
//
// Services come and go within seconds, and a resolver may deny a name by an NSEC record that it has cached (RFC 8198).
// So while the site has services, the zone denies each name by records that cover only that name (RFC 4470).

import { signOnline } from '../dnssec/online-signed-zone.ts'
import type { DemandSigning } from '../dnssec/sign-on-demand.ts'
import { types } from '../wire/codes.ts'
import { childOf, type Name, nameBytesMax } from '../wire/name.ts'
import type { Denial } from '../zone/denial-proofs.ts'
import { withUnsignedServices } from '../zone/dns-sd-zones.ts'
import type { Names } from '../zone/registered-names.ts'
import type { Rrset } from '../zone/rrset.ts'
import type { Zone } from '../zone/zone.ts'

export interface ServiceSigning extends DemandSigning {
  /** Returns the zone without keys and NSEC records. */
  readonly unchained: () => Zone
}

const browseLabels = ['b', '_dns-sd', '_udp']

/** Secondaries get the zone `chained`, without services. */
export function withSignedServices(
  chained: Zone,
  label: string,
  names: Names,
  signing: ServiceSigning,
): Zone {
  const { apex } = chained
  const { signer, nowS, addressTtlS, unchained } = signing
  if (apex.length + browseLabels.join('.').length + 1 > nameBytesMax) return chained
  // This name exists while the site has any service.
  const browse = browseLabels.reduceRight<Name>((name, one) => childOf(one, name), apex)
  let online: Zone | undefined
  const current = (): Zone => {
    if (names.service?.(label, apex, browse) === undefined) return chained
    return (online ??= signOnline(withUnsignedServices(unchained(), label, names), {
      denial: 'covering',
      signer,
      // The owner has signed the keys.
      keySigner: { ...signer, sign: set => set },
      keySets: [chained.node(apex, apex)!.rrset(types.DNSKEY) as Rrset],
      nowS,
      site: { ttlS: addressTtlS, types: () => [types.A, types.AAAA, types.HTTPS] },
    }))
  }
  const denial: Denial = {
    nodata: (...words) => current().denial!.nodata(...words),
    nxdomain: (...words) => current().denial!.nxdomain(...words),
    wildcard: (...words) => current().denial!.wildcard(...words),
    wildcardNodata: (...words) => current().denial!.wildcardNodata(...words),
  }
  return { ...chained, signsServices: true, denial, node: (name, queried) => current().node(name, queried) }
}
