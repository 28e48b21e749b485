// Refuses changes that would take a domain down.

import { equalBytes } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { dataOfEntry, type RecordSet } from '../../resolver/changes/record-sets.ts'
import { securityOf } from '../../resolver/delegation/evaluate-claims.ts'
import { keyTag } from '../../resolver/dnssec/dnskey.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { dataOctets } from '../../resolver/wire/rdata.ts'
import type { Parent } from './ask-parent.ts'
import type { PublishedFile } from './published-file.ts'

export interface Advice {
  readonly meaning?: string
  readonly hint?: string
  readonly terminalHint?: string
}

export const uncheckedMail: Advice = {
  meaning: 'It is unknown whether the domain would lose its mail, so nothing was changed.',
  hint: 'Try again when the edges answer.',
  terminalHint: 'Or use --drop-mx to continue without this check.',
}

/** A file that cannot be read has no `sets`, and would pass every check. Fault content/missing. */
export function requireReadable(domain: string, file: PublishedFile | undefined, advice: Advice): void {
  if (file !== undefined && file.zone === undefined)
    throw new Fault('content/missing', `no edge delivers the zone file of ${domain}, ${file.root}`, advice)
}

export const hostOf = (name: string, domain: string): string => (name === '@' ? domain : `${name}.${domain}`)

/** Whether resolvers ask the edges for the domain. While the parent is unknown, they may if the edges answer. */
export function dependsOnEdges({ isClear, isDelegated, isServed }: Parent): boolean {
  return isClear ? isDelegated : isServed
}

/** All keys are given as the RDATA of their DNSKEY records. */
export interface KeyChange {
  /** Keys that the edges currently serve. */
  readonly served: readonly Uint8Array[]
  /** Keys that will sign the DNSKEY set. */
  readonly entryKeys: readonly Uint8Array[]
  /** Keys that will sign all other records. */
  readonly zoneKeys: readonly Uint8Array[]
}

/** Throws Fault `dns/bogus` if validating resolvers accept the domain now and would reject it afterwards. */
export function requireStillValid(
  domain: string,
  parent: Parent,
  { served, entryKeys, zoneKeys }: KeyChange,
): void {
  const apex = parseName(domain)
  const isServedKey = (key: Uint8Array): boolean => served.some(other => equalBytes(key, other))
  // While the parent is unknown, a signed domain may have a DS record for any of its keys.
  const isSecureWith = (keys: readonly Uint8Array[]): boolean =>
    parent.isClear ? securityOf(apex, parent.ds, keys) === 'secure' : keys.some(isServedKey)
  if (!dependsOnEdges(parent) || !isSecureWith(served)) return
  if (!isSecureWith(entryKeys)) {
    const tags = parent.ds.map(ds => (ds[0]! << 8) | ds[1]!)
    const ds = parent.isClear
      ? `has a DS record for key ${[...new Set(tags)].join(', ')}`
      : 'cannot be asked for its DS'
    throw new Fault('dns/bogus', `the parent of ${domain} ${ds}, and that key would not sign the zone`)
  }
  if (zoneKeys.some(isServedKey)) return
  throw new Fault(
    'dns/bogus',
    `key ${zoneKeys.map(keyTag).join(', ')} would sign ${domain} before resolvers know it`,
    {
      hint: 'Publish the zone once more as before, which announces the key. Repeat this command after an hour.',
    },
  )
}

/** Returns the RDATA of the DNSKEY records in `texts`. */
export function keyOctets(texts: readonly string[]): Uint8Array[] {
  return texts.map(data => dataOctets(dataOfEntry('DNSKEY', { ttlS: 0, data })))
}

/** Returns the RDATA of the DNSKEY records of a zone, or undefined if it has none. */
export function keysIn(sets: readonly RecordSet[]): Uint8Array[] | undefined {
  const keys = sets.find(({ name, type }) => name === '@' && type === 'DNSKEY')
  return keys && keyOctets(keys.entries.map(({ data }) => data))
}
