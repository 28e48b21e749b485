// Refuses changes that would take a domain down, and warns of those that break a part of it.

import { equalBytes } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import {
  addressKinds,
  dataOfEntry,
  type RecordSet,
  relativeName,
} from '../../resolver/changes/record-sets.ts'
import { securityOf } from '../../resolver/delegation/evaluate-claims.ts'
import { keyTag } from '../../resolver/dnssec/dnskey.ts'
import { foldCase, isWithin, parseName } from '../../resolver/wire/name.ts'
import { dataOctets } from '../../resolver/wire/rdata.ts'
import type { Parent } from './ask-parent.ts'

/** Throws Fault `dns/drops-mail` if a name loses its MX records. */
export function requireMailKept(
  domain: string,
  before: readonly RecordSet[],
  after: readonly RecordSet[],
  advice: { readonly hint?: string } = {},
): void {
  const namesOf = (sets: readonly RecordSet[]): Set<string> =>
    new Set(sets.filter(({ type, entries }) => type === 'MX' && entries.length > 0).map(({ name }) => name))
  const lost = [...namesOf(before).difference(namesOf(after))].map(name => hostOf(name, domain))
  if (lost.length > 0)
    throw new Fault('dns/drops-mail', `${lost.join(', ')} would lose all MX records`, advice)
}

export const hostOf = (name: string, domain: string): string => (name === '@' ? domain : `${name}.${domain}`)

/** All keys are given as the RDATA of their DNSKEY records. */
export interface KeyChange {
  /** The edges serve these keys now. */
  readonly served: readonly Uint8Array[]
  /** These keys will sign the DNSKEY set. */
  readonly entryKeys: readonly Uint8Array[]
  /** These keys will sign all other records. */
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
  const isLive = parent.isClear ? parent.isDelegated : parent.isServed
  if (!isLive || !isSecureWith(served)) return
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

/** Most networks order their certificates from this authority. */
const usualAuthority = 'letsencrypt.org'

/** Returns the likely mistakes in a zone that affect mail or certificates. */
export function zoneWarnings(domain: string, sets: readonly RecordSet[]): string[] {
  return [
    ...mailWarnings(domain, sets),
    ...sets.flatMap(set => (set.type === 'TXT' ? policyWarnings(domain, set) : [])),
    ...sets.flatMap(set => (set.type === 'CAA' ? caaWarnings(domain, set) : [])),
  ]
}

function mailWarnings(domain: string, sets: readonly RecordSet[]): string[] {
  const apex = parseName(domain)
  const hosts = new Set(
    sets.filter(({ type }) => [...addressKinds, 'NS'].includes(type)).map(({ name }) => name),
  )
  const isCovered = (name: string): boolean =>
    hosts.has(name) || [...hosts].some(host => host === '*' || name.endsWith(`.${host.replace(/^\*\./, '')}`))
  return sets
    .filter(({ type }) => type === 'MX')
    .flatMap(({ entries }) => entries.map(entry => dataOfEntry('MX', entry)))
    .flatMap(data =>
      data.kind === 'exchange' && isWithin(foldCase(data.host), apex) ? relativeName(data.host, apex) : [],
    )
    .filter((name, i, all) => all.indexOf(name) === i && !isCovered(name))
    .map(name => `the mail server ${hostOf(name, domain)} has no address record`)
}

/** Receivers accept only one policy of each kind (RFC 7208 §4.5, RFC 7489 §6.6.3). */
function policyWarnings(domain: string, { name, entries }: RecordSet): string[] {
  return Object.entries({ SPF: /^"v=spf1[ "]/i, DMARC: /^"v=DMARC1[ ;"]/ })
    .filter(([, start]) => entries.filter(({ data }) => start.test(data)).length > 1)
    .map(
      ([kind]) =>
        `${hostOf(name, domain)} has several ${kind} records, so mail servers accept none: keep one`,
    )
}

/** RFC 8659 §4.3: `issuewild` decides for wildcards if there is one, and else `issue`. */
function caaWarnings(domain: string, { name, entries }: RecordSet): string[] {
  return ['issue', 'issuewild'].flatMap(tag => {
    const issuers = entries.flatMap(
      ({ data }) => new RegExp(`^\\d+ ${tag} "\\s*([^\\s;"]*)`, 'i').exec(data)?.[1] ?? [],
    )
    if (issuers.length === 0 || issuers.includes(usualAuthority)) return []
    const kind = tag === 'issue' ? 'certificates' : 'wildcard certificates'
    const fix = `inxt dns add ${domain} ${name} CAA 0 ${tag} ${usualAuthority}`
    const what = `the CAA records of ${hostOf(name, domain)} allow no ${kind} from ${usualAuthority}`
    return `${what}; if the edges use it: ${fix}`
  })
}
