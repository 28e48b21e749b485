// The records at the apex that come from the owner's key-signing key: DNSKEY, and CDS and CDNSKEY for the parent.

import { dataOf } from '../dnssec/canonical-form.ts'
import { digestTypes, dsBytes, isEntryPoint, keysIn } from '../dnssec/dnskey.ts'
import { types } from '../wire/codes.ts'
import type { Name } from '../wire/name.ts'
import { dataText } from '../wire/presentation.ts'
import type { ResourceRecord } from '../wire/record.ts'
import type { Signing } from './change.ts'
import type { LogContent } from './change-log.ts'
import { dataOfEntry, recordsOfSet } from './record-sets.ts'

/** The records that ask the parent to remove its DS records (RFC 8078 §4). */
export const deleteForm = { ds: '0 0 0 00', key: '0 3 0 AA==' } as const

export const isWithdrawn = ({ forParent }: Signing): boolean => forParent?.ds[0] === deleteForm.ds

/** Returns the signed sets. `lacksDs` is undefined while the parent is unknown. Throws a Fault for invalid data. */
export function keyRecords({ apex, settings }: LogContent, lacksDs?: boolean): ResourceRecord[] {
  if (!settings.signing) return []
  const { ttlS, keys, otherKeys, signatures, forParent, isRequested = true } = settings.signing
  const records = (type: string, texts: readonly string[]): ResourceRecord[] =>
    recordsOfSet({ name: '@', type, entries: texts.map(data => ({ ttlS, data })) }, apex)
  const all = [...records('DNSKEY', [...keys, ...otherKeys]), ...records('RRSIG', signatures)]
  // Some registries turn DNSSEC on as soon as they see these sets.
  if (!isRequested && lacksDs !== false) return all
  if (forParent !== undefined) {
    const { ds, keys, heldSignatures: signatures = forParent.signatures } = forParent
    if (signatures.length === 0) return all
    return [...all, ...records('CDS', ds), ...records('CDNSKEY', keys), ...records('RRSIG', signatures)]
  }
  // A change that release 0.5.0 signed has no such sets, and cannot be rewritten.
  // Only for a first DS record may another key sign them (RFC 7344 §4.1).
  const entryKeys = entryKeysOf(apex, keys)
  if (!lacksDs || otherKeys.length > 0 || entryKeys.length !== 1) return all
  return [...all, ...records('CDS', dsTexts(apex, entryKeys)), ...records('CDNSKEY', entryKeys)]
}

/** Returns the data of the DS records that the parent should have. */
export function wantedDs(apex: Name, { keys, forParent }: Signing): readonly string[] {
  return forParent?.ds.filter(data => data !== deleteForm.ds) ?? dsTexts(apex, entryKeysOf(apex, keys))
}

/** Takes and returns the data of records. */
export function dsTexts(apex: Name, keys: readonly string[]): string[] {
  return parsedKeys(apex, keys).map(key =>
    dataText(dataOf(types.DS, dsBytes(key, digestTypes.SHA256)), types.DS),
  )
}

function entryKeysOf(apex: Name, keys: readonly string[]): string[] {
  return keys.filter(text => parsedKeys(apex, [text]).some(isEntryPoint))
}

function parsedKeys(apex: Name, keys: readonly string[]) {
  return keysIn(
    apex,
    keys.map(data => dataOfEntry('DNSKEY', { ttlS: 0, data })),
  )
}
