// Warning thresholds for free disk space, and for the expiry of certificates and signatures.

import { expiryText } from '../../registry-contract/names/key-expiry.ts'
import type { ZoneStatus } from '../../resolver/owner-zones/zone-entry.ts'

/** A problem of one site, host, domain or edge. */
export interface Finding {
  readonly subject: string
  readonly cause: string
  readonly hint?: string | undefined
  readonly isFailing?: boolean
  /** Whether it comes before other warnings. */
  readonly isUrgent?: boolean
  /** Whether another problem names its cause. It is then described only if all findings are such symptoms. */
  readonly isSymptom?: boolean
}

export interface End {
  /** Host or zone. */
  readonly name: string
  readonly endsAt: number
  /** Whether renewal is overdue. */
  readonly isNear: boolean
  readonly hint?: string
}

const mebibyte = 1024 * 1024
const endsListed = 50

/**
 * The limit is a tenth of the disk, and at most 10 GiB. On a small disk it is twice the reserve of the block store
 * (content/io/disk-space.ts), so that the warning comes before sites are refused.
 */
export function isFilling(
  { bytes, freeBytes }: { readonly bytes: number; readonly freeBytes: number },
  wasFilling: boolean,
): boolean {
  const limit = Math.min(10_240 * mebibyte, Math.max(bytes / 10, Math.min(512 * mebibyte, bytes / 5)))
  return freeBytes < limit * (wasFilling ? 1.25 : 1)
}

export function endFinding(
  noun: string,
  { name, endsAt, isNear, hint }: End,
  date: number,
): Finding | undefined {
  if (!isNear) return undefined
  const isExpired = endsAt <= date
  return {
    subject: name,
    cause: expiryText(`${noun} of ${name}`, endsAt, date),
    hint,
    // The hosts below an expired wildcard get their own certificates.
    isFailing: isExpired && !name.startsWith('*.'),
  }
}

export function zoneEnds(zones: readonly ZoneStatus[]): End[] {
  return zones.flatMap(({ zone, label, endsAt, freshness }) => {
    if (zone === undefined || endsAt === undefined) return []
    const isNear = freshness !== 'fresh' && freshness !== 'early'
    return {
      name: zone.replace(/\.$/, ''),
      endsAt,
      isNear,
      hint: `Run \`inxt domain zone keep FILE ${label}\` with the zone file.`,
    }
  })
}

export function soonestOf(ends: readonly End[]): { name: string; endsAt: number }[] {
  const soonest = ends.toSorted((a, b) => a.endsAt - b.endsAt).slice(0, endsListed)
  return soonest.map(({ name, endsAt }) => ({ name, endsAt }))
}
