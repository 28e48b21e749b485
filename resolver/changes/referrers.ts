// Finds the record sets that name a host of their zone, without a search of the zone. An index is immutable.

import { SortedMap } from '../../base/sorted-map.ts'
import { type Name, nameText } from '../wire/name.ts'
import type { RecordSet } from './record-sets.ts'

export interface Reference {
  /** The name that has the record. */
  readonly from: string
  readonly to: string
}

/** The data of each of these types ends in a host. */
export const referringTypes: readonly string[] = ['MX', 'SRV', 'ALIAS', 'CNAME']

/** Returns the hosts of the zone `apex` that the records of a set name, as record sets spell them. */
export function hostsNamedBy({ type, entries }: Pick<RecordSet, 'type' | 'entries'>, apex: Name): string[] {
  if (!referringTypes.includes(type)) return []
  const zone = nameText(apex)
  return entries.flatMap(({ data }) => {
    const host = data.slice(data.lastIndexOf(' ') + 1).toLowerCase()
    if (host === zone) return '@'
    return host.endsWith(`.${zone}`) ? host.slice(0, -zone.length - 1) : []
  })
}

/** The keys of all hosts at and below a name begin with its path. */
const pathOf = (name: string): string => (name === '@' ? '' : `${name.split('.').reverse().join('.')}.`)

export class Referrers {
  readonly #apex: Name
  readonly #references: SortedMap<Reference>

  constructor(apex: Name, references = new SortedMap<Reference>()) {
    this.#apex = apex
    this.#references = references
  }

  to(host: string, type: string): Iterable<Reference> {
    return this.#references.values(`${pathOf(host)} ${type} `)
  }

  atOrBelow(name: string): Iterable<Reference> {
    return this.#references.values(pathOf(name))
  }

  /** Takes two versions of one set. Either is undefined if the set does not exist. */
  with(before: RecordSet | undefined, after: RecordSet | undefined): Referrers {
    const { name: from, type } = (before ?? after)!
    const hostsOf = (set: RecordSet | undefined): string[] => (set ? hostsNamedBy(set, this.#apex) : [])
    const keyOf = (host: string): string => `${pathOf(host)} ${type} ${from}`
    let references = this.#references
    for (const to of hostsOf(before)) references = references.with(keyOf(to), undefined)
    for (const to of hostsOf(after)) references = references.with(keyOf(to), { from, to })
    return references === this.#references ? this : new Referrers(this.#apex, references)
  }
}
