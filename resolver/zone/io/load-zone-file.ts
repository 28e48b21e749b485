// Reads a zone file and builds a zone that can be served. Errors carry the name of the file.
//
// Separate from zone-files.ts, so that both can be tested alone. A version consists of shared memory and a few
// values, so the serving thread receives it without delay.

import { Fault, isFault } from '../../../base/fault.ts'
import type { Validity } from '../../dnssec/rrsig.ts'
import { lifetimeOf, mostUrgent, spansOf } from '../../dnssec/validate-zone.ts'
import { isDigestRight } from '../../dnssec/zone-digest.ts'
import { types } from '../../wire/codes.ts'
import { foldCase, type Name } from '../../wire/name.ts'
import { openZone, type PackedZone } from '../binary-zone.ts'
import { packZone } from '../build-zone.ts'
import { diagnosticText, readZone, type ZoneRecords } from '../parse-zone-file.ts'
import { rrsetsOf } from '../rrset.ts'
import { readZoneFile } from './zone-file-with-includes.ts'
import type { ZoneFile, ZoneVersion } from './zone-files.ts'

/** A version in the form that is sent between threads. */
export interface PackedVersion extends Omit<ZoneVersion, 'zone' | 'life'> {
  readonly packed: PackedZone
  /** Validity periods of the signatures that expire first. */
  readonly spans: readonly Validity[]
}

/** Reads the zone file; returns undefined if its digest is still `known`. Throws the Faults of `readZoneFile`. */
export function readVersion({ apex, file }: ZoneFile, known: string | undefined): PackedVersion | undefined {
  const found = readZoneFile(file, apex, known)
  return found && { ...versionOf(found, apex, file), digest: found.digest, included: found.included }
}

/** `text` has one character for each octet. Throws Fault `config/invalid` as `readVersion` does. */
export function parseVersion(text: string, { apex, file }: ZoneFile): Omit<PackedVersion, 'digest'> {
  return { ...versionOf(readZone(text, apex, { file }), apex, file), included: [] }
}

function versionOf(
  { records, warnings }: ZoneRecords,
  apex: Name,
  file: string,
): Omit<PackedVersion, 'digest' | 'included'> {
  const soa = records.find(({ type }) => type === types.SOA)?.data
  const serial = soa?.kind === 'authority' ? soa.serial : 0
  if (records.some(({ type }) => type === types.ZONEMD)) {
    const isRight = isDigestRight(foldCase(apex), rrsetsOf(records), serial)
    if (isRight === false) {
      throw new Fault(
        'config/invalid',
        `${file}: the digest (ZONEMD) does not match: the file is incomplete or changed`,
      )
    }
  }
  return {
    packed: packed(records, apex, file),
    serial,
    records: records.length,
    spans: mostUrgent(spansOf(records), Date.now() / 1000),
    warnings: warnings.map(diagnosticText),
  }
}

function packed(records: ZoneRecords['records'], apex: Name, file: string): PackedZone {
  try {
    return packZone(records, apex)
  } catch (error) {
    if (!isFault(error)) throw error
    throw new Fault(error.code, `${file}: ${error.message}`, { cause: error })
  }
}

/** Opens a version in constant time. */
export function openVersion({ packed, spans, ...version }: PackedVersion): ZoneVersion {
  const life = spans.length === 0 ? undefined : (nowS: number) => lifetimeOf(spans, nowS)
  return { ...version, zone: openZone(packed), life }
}
