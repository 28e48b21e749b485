// The state of one owner's zone on an edge (owner-zones.ts): the claim on chain, the served version, and the reason if
// the claimed version is not served.

import { viewPresignedAddresses } from '../dnssec/presigned-addresses-view.ts'
import type { PublishedFiles, Refusal, ValidatedZone } from '../dnssec/validate-publication.ts'
import { type Name, nameText } from '../wire/name.ts'
import { openZone } from '../zone/binary-zone.ts'
import { withPresignedAddresses } from '../zone/presigned-zone.ts'
import type { Zone } from '../zone/zone.ts'
import { freshnessOf, type ZoneFreshness } from './zone-freshness.ts'

/** The chain's entry for a name with a zone. */
export interface ZoneClaim {
  /** CID of the published content. */
  readonly root: string
  readonly sequence: number
  readonly owner: string
  /** Site that the zone serves; absent if it is the entry's own label. */
  readonly site?: string
}

/** A version that was served, as saved on disk. */
export interface SavedZone extends ZoneClaim {
  readonly label: string
}

export interface ZoneStatus {
  /** Undefined until a version is served. */
  readonly zone: string | undefined
  readonly label: string
  readonly serial: number | undefined
  readonly records: number
  /** In ms since the epoch; undefined for an unsigned zone. */
  readonly endsAt: number | undefined
  readonly freshness: ZoneFreshness
  /** Why the version on chain is not served. */
  readonly refused: { readonly root: string; readonly refusal: Refusal; readonly why: string } | undefined
}

export interface ServedZone extends ZoneClaim {
  readonly validated: ValidatedZone
  readonly bytes: number
  readonly zone: Zone
}

export interface ZoneEntry {
  readonly label: string
  claim: ZoneClaim
  /** The version of the previous run, until it was loaded or failed. */
  saved: SavedZone | undefined
  served: ServedZone | undefined
  /** Root and apex of the version that was read last. */
  read?: { readonly root: string; readonly apex: Name }
  /** The name had no zone before, as far as this edge knows. */
  isFirst: boolean
  refused: { root: string; refusal: Refusal; why: string; retryAt: number; apex?: Name } | undefined
  failures: number
  /** A version took long to validate, so later ones use the slow queue. */
  isSlow: boolean
  freshness: ZoneFreshness
}

/** The cost does not depend on the size of the zone, only on the number of presigned sets. */
export function openValidated(
  { packed }: Pick<ValidatedZone, 'packed'>,
  { addresses }: Pick<PublishedFiles, 'addresses'>,
  label: string,
): Zone {
  const zone = openZone(packed)
  if (addresses === undefined) return zone
  const sets = viewPresignedAddresses(addresses)
  return withPresignedAddresses(zone, { site: label, owners: sets.owners, sets })
}

export function statusOf({ label, claim, served, refused }: ZoneEntry, nowS: number): ZoneStatus {
  const { freshness, endsAt } = freshnessOf(served?.validated.spans ?? [], nowS)
  return {
    zone: served && nameText(served.zone.apex),
    label: claim.site ?? label,
    serial: served?.validated.serial,
    records: served?.validated.records ?? 0,
    endsAt,
    freshness,
    refused: refused && { root: refused.root, refusal: refused.refusal, why: refused.why },
  }
}
