// The zone that a partner answers from: the owner's records, with its own addresses for the sites that it serves.

import type { ZoneCopy } from '../../base/api/partners.ts'
import { Fault } from '../../base/fault.ts'
import { dataOf } from '../dnssec/canonical-form.ts'
import { recordsOf } from '../dnssec/rrsig.ts'
import { classes, types } from '../wire/codes.ts'
import { foldCase, nameText, parseName } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { challengeLabel } from '../zone/acme-challenges.ts'
import { openZone, type PackedZone } from '../zone/binary-zone.ts'
import { packZone } from '../zone/build-zone.ts'
import type { Rrset } from '../zone/rrset.ts'
import type { Zone, ZoneNode } from '../zone/zone.ts'

export interface CopySource {
  readonly kind: 'copy'
  readonly packed: PackedZone
  /** Whether the owner's name servers are down. */
  readonly isAlone: boolean
}

const linePattern = /^(\S{1,1024}) (\d{1,10}) (\d{1,5}) ([A-Za-z0-9+/=]*)$/
const challengePrefix = String.fromCharCode(challengeLabel.length) + challengeLabel
const unknown: ZoneNode = { empty: false, rrset: () => ({ kind: 'unavailable' }) }

export function copiedLines(set: Rrset): string[] {
  return recordsOf(set, classes.IN).map(
    ({ name, ttlS, type, data }) =>
      `${nameText(name)} ${ttlS} ${type} ${Buffer.from(dataOctets(data)).toString('base64')}`,
  )
}

/** Throws a Fault for a line that is no record of a zone. */
export function copiedRecord(line: string): ResourceRecord {
  const [, name, ttl, code, base64 = ''] = linePattern.exec(line) ?? []
  const type = Number(code)
  const octets = Buffer.from(base64, 'base64')
  // RFC 6895 §3.1: the types from 128 to 255 occur only in messages.
  const isData = type > 0 && type <= 0xffff && type !== types.OPT && (type < 128 || type > 255)
  if (name === undefined || !isData || octets.length > 0xffff || Number(ttl) >= 2 ** 31)
    throw new Fault('bytes/malformed', 'the copy of the zone has an invalid record')
  return { name: parseName(name), type, class: classes.IN, ttlS: Number(ttl), data: dataOf(type, octets) }
}

/** `named` are the sites for which the partner names itself. Throws a Fault for an invalid copy. */
export function packCopy(
  copy: Pick<ZoneCopy, 'name' | 'records' | 'sites'>,
  named: readonly string[],
): PackedZone {
  const own = copy.sites
    .flatMap(({ name, records }) => (named.includes(name) ? records : []))
    .map(copiedRecord)
  const replaced = new Set(own.map(({ name }) => foldCase(name)))
  const others = copy.records.map(copiedRecord).filter(({ name }) => !replaced.has(foldCase(name)))
  return packZone([...others, ...own], parseName(copy.name))
}

/** Only the owner knows its pending DNS-01 challenges, so SERVFAIL sends an authority there. */
export function openCopy({ packed, isAlone }: CopySource): Zone {
  const zone = openZone(packed)
  if (isAlone) return zone
  return {
    apex: zone.apex,
    denial: zone.denial,
    soa: apex => zone.soa(apex),
    node: (name, apex) => (name.startsWith(challengePrefix) ? unknown : zone.node(name, apex)),
  }
}
