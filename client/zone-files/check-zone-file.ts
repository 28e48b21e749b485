// Reports what a validator would find in a zone file.

import { garbledRecords } from '../../resolver/changes/garbled-records.ts'
import { setsOfRecords } from '../../resolver/changes/record-sets.ts'
import { validateZone, type ZoneReport } from '../../resolver/dnssec/validate-zone.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { readZoneFile } from '../../resolver/zone/io/zone-file-with-includes.ts'
import { diagnosticText } from '../../resolver/zone/parse-zone-file.ts'
import { hostOf } from '../domains/guard-domain.ts'
import { nowInS, zoneOf } from '../domains/zone-keys.ts'
import { serialOf } from './sign-zone-file.ts'

export interface CheckedZone extends ZoneReport {
  readonly zone: string
  readonly serial: number
  readonly records: number
  readonly warnings: readonly string[]
}

/** Parses a zone file, and validates its signatures if it has any. Needs no network. Faults: config/*. */
export async function checkZoneFile(request: {
  readonly file: string
  readonly zone: string
}): Promise<CheckedZone> {
  const apex = zoneOf(request.zone)
  const { records, warnings } = readZoneFile(request.file, apex)!
  const domain = nameText(apex).slice(0, -1)
  const garbled = setsOfRecords(records, apex).flatMap(set => garbledRecords(hostOf(set.name, domain), set))
  return {
    ...validateZone(records, apex, nowInS()),
    zone: nameText(apex),
    serial: serialOf(records),
    records: records.length,
    warnings: [...warnings.map(diagnosticText), ...garbled],
  }
}
