// What `inxt domain import` and `inxt domain check` both report of the records of a domain.

import type { RecordSet } from '../../resolver/changes/record-sets.ts'
import { certificateWarnings } from './early-certificates.ts'
import { type ProviderRecord, providerRecords } from './provider-records.ts'
import { backupWarnings } from './provider-routing.ts'
import { aliasWarnings, zoneWarnings } from './zone-warnings.ts'

export interface ZoneReview {
  /** Records that depend on a service of the old provider. */
  readonly bound: readonly ProviderRecord[]
  readonly warnings: readonly string[]
}

/** `implied` as for `zoneWarnings`. */
export async function reviewZone(
  domain: string,
  sets: readonly RecordSet[],
  implied?: readonly string[],
): Promise<ZoneReview> {
  return {
    bound: providerRecords(domain, sets),
    warnings: [
      ...zoneWarnings(domain, sets, implied),
      ...backupWarnings(sets),
      ...certificateWarnings(domain, sets),
      ...(await aliasWarnings(domain, sets)),
    ],
  }
}
