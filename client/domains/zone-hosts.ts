// Finds where the hosts of a zone lead, and so where its mail arrives.

import type { Entry } from '../../resolver/changes/change.ts'
import { dataOfEntry, type RecordSet } from '../../resolver/changes/record-sets.ts'
import { foldCase, isWithin, type Name, nameText, parentOf, parseName } from '../../resolver/wire/name.ts'
import { absoluteName } from '../../resolver/wire/zone-file-words.ts'
import { wildcardOf } from '../../resolver/zone/denial-proofs.ts'

export interface Destination {
  /** `foreign` if another zone decides. */
  readonly kind: 'addresses' | 'foreign' | 'site' | 'nothing'
  /** The host and the targets of its aliases, in order. */
  readonly path: readonly Name[]
  /** Record sets of the last host. */
  readonly sets: readonly RecordSet[]
  /** Addresses, or the foreign host. */
  readonly servers: readonly string[]
}

export interface MailServer extends Destination {
  readonly preference: number
  readonly entry: Entry
}

const aliasesMax = 8

export const hostText = (name: Name): string => nameText(name).slice(0, -1)
export const hasServer = ({ servers }: Destination): boolean => servers.length > 0

/** Returns the host that an entry of the type MX, CNAME or ALIAS names. */
export function targetOf(type: string, entry: Entry): Name {
  return foldCase((dataOfEntry(type, entry) as { host: Name }).host)
}

export class ZoneHosts {
  readonly apex: Name
  readonly #byName: ReadonlyMap<Name, readonly RecordSet[]>
  readonly #suffix: Name | undefined

  /** The hosts directly below `suffix` are sites. */
  constructor(domain: string, sets: readonly RecordSet[], suffix?: string) {
    this.apex = parseName(domain)
    this.#byName = Map.groupBy(sets, ({ name }) => absoluteName(name, this.apex))
    this.#suffix = suffix === undefined ? undefined : parseName(suffix)
  }

  setsAt(host: Name): readonly RecordSet[] {
    return this.#byName.get(host) ?? []
  }

  follow(first: Name): Destination {
    const path = [first]
    for (let host = first; path.length <= aliasesMax; path.push(host)) {
      const sets = this.#answering(host)
      if (sets === undefined && host !== '' && parentOf(host) === this.#suffix)
        return { kind: 'site', path, sets: [], servers: [] }
      if (sets === undefined) return { kind: 'foreign', path, sets: [], servers: [hostText(host)] }
      const own = sets.filter(({ type }) => type === 'A' || type === 'AAAA').flatMap(set => set.entries)
      if (own.length > 0) return { kind: 'addresses', path, sets, servers: own.map(({ data }) => data) }
      const alias = sets.find(({ type }) => type === 'CNAME' || type === 'ALIAS')
      if (alias === undefined)
        return {
          kind: sets.some(({ type }) => type === 'SITE') ? 'site' : 'nothing',
          path,
          sets,
          servers: [],
        }
      host = targetOf(alias.type, alias.entries[0]!)
    }
    return { kind: 'nothing', path, sets: this.setsAt(first), servers: [] }
  }

  /** Returns the servers of a name, the preferred ones first. A null MX (RFC 7505) names none. */
  mailServers(name: string): MailServer[] {
    const entries = this.setsAt(absoluteName(name, this.apex)).flatMap(set =>
      set.type === 'MX' ? set.entries : [],
    )
    return entries
      .filter(({ data }) => !data.endsWith(' .'))
      .map(entry => ({ ...this.follow(targetOf('MX', entry)), preference: parseInt(entry.data, 10), entry }))
      .sort((a, b) => a.preference - b.preference)
  }

  /** Returns the sets that answer for a host, or undefined if another zone does. */
  #answering(host: Name): readonly RecordSet[] | undefined {
    if (!isWithin(host, this.apex)) return undefined
    let sets = this.#byName.get(host)
    for (let name = host; name !== this.apex; name = parentOf(name)) {
      if (this.setsAt(name).some(({ type }) => type === 'NS' || type === 'DNAME')) return undefined
      sets ??= this.#byName.get(wildcardOf(parentOf(name)))
    }
    return sets ?? []
  }
}
