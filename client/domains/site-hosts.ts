// The hosts of a zone that show a site.

import { impliedNames, showsClaimedSite } from '../../resolver/changes/implied-records.ts'
import { targetOf } from '../../resolver/changes/name-index.ts'
import { addressKinds, type RecordSet, setKey } from '../../resolver/changes/record-sets.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { hostOf } from './guard-domain.ts'

/** Returns the hosts that will show a site, also through aliases, as resolver/changes/zone-records.ts finds them. */
export function siteHosts(domain: string, sets: readonly RecordSet[], implied = impliedNames): Set<string> {
  return new Set([...sitesByName(domain, sets, implied).keys()].map(name => hostOf(name, domain)))
}

/**
 * Returns the site that each of those names shows. Undefined stands for the site of the claim, which only the `implied`
 * names can show.
 */
export function sitesByName(
  domain: string,
  sets: readonly RecordSet[],
  implied = impliedNames,
): Map<string, string | undefined> {
  const apex = parseName(domain)
  const byKey = new Map(sets.map(set => [setKey(set), set.entries]))
  const entriesOf = (name: string, type: string) => byKey.get(setKey({ name, type })) ?? []
  const names = [
    ...sets.flatMap(({ name, type }) => (type === 'SITE' ? name : [])),
    ...implied.filter(name => showsClaimedSite({ apex, settings: {}, entriesOf }, name)),
  ]
  const isOnlyAlias = ({ name, type }: RecordSet): boolean =>
    (type === 'CNAME' || type === 'ALIAS') && addressKinds.flatMap(kind => entriesOf(name, kind)).length === 1
  const aliases = Map.groupBy(sets.filter(isOnlyAlias), ({ entries }) => targetOf(entries[0]!, apex))
  const found = new Map(names.map(name => [name, entriesOf(name, 'SITE')[0]?.data]))
  for (const [name, site] of found) for (const alias of aliases.get(name) ?? []) found.set(alias.name, site)
  return found
}
