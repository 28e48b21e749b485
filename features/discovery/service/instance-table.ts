// The services that an edge knows, by site. Every edge has all of them, so that no answer waits for another machine.
//
// The highest sequence of a key counts, and a withdrawal is kept until its registration would have expired. Otherwise a
// late copy would bring the service back.

import { hasEnded } from '../../../overlay/records/key-spaces.ts'
import type { Instance } from './instance.ts'

export interface TableOptions {
  readonly instancesMax: number
  /** Keeps one site from filling the table. */
  readonly perSiteMax: number
  /** Called when the services of a site changed. */
  readonly onChange: (site: string) => void
}

export interface Withdrawal {
  readonly key: string
  readonly site: string
  readonly sequence: number
  readonly expiresAt: number
}

/** `new` is passed on to other edges, `known` is not. */
export type Applied = 'new' | 'known' | 'full'

export const defaultLimits = { instancesMax: 20_000, perSiteMax: 2_000 }

export class ServiceTable<Kept extends Instance = Instance> {
  readonly #options: TableOptions
  readonly #sites = new Map<string, Map<string, Kept | Withdrawal>>()
  #count = 0

  constructor(options: TableOptions) {
    this.#options = options
  }

  apply(entry: Kept | Withdrawal): Applied {
    const site = this.#sites.get(entry.site) ?? new Map<string, Kept | Withdrawal>()
    const before = site.get(entry.key)
    if (before !== undefined && before.sequence >= entry.sequence) return 'known'
    if (before === undefined && !isInstance(entry)) return 'known' // there is nothing to withdraw
    const { instancesMax, perSiteMax, onChange } = this.#options
    if (before === undefined && (site.size >= perSiteMax || this.#count >= instancesMax)) return 'full'
    if (before === undefined) this.#count++
    this.#sites.set(entry.site, site)
    site.set(entry.key, entry)
    onChange(entry.site)
    return 'new'
  }

  /** Whether `apply` would return `known`, without the rest of the entry. */
  knows(place: Pick<Withdrawal, 'site' | 'key' | 'sequence'>): boolean {
    return (this.sequenceOf(place) ?? -1) >= place.sequence
  }

  sequenceOf({ site, key }: Pick<Withdrawal, 'site' | 'key'>): number | undefined {
    return this.#sites.get(site)?.get(key)?.sequence
  }

  /** Returns the registered services of a site, in the order of their keys. */
  ofSite(site: string): Kept[] {
    const entries = [...(this.#sites.get(site)?.values() ?? [])]
    return entries.filter(isInstance).sort((a, b) => (a.key < b.key ? -1 : 1))
  }

  all(): Kept[] {
    return [...this.#sites.values()].flatMap(site => [...site.values()].filter(isInstance))
  }

  sites(): Set<string> {
    return new Set(this.#sites.keys())
  }

  get size(): number {
    return this.#count
  }

  /** Removes what expired before `date`. */
  expire(date: number): void {
    for (const [site, entries] of this.#sites) {
      const expired = [...entries.values()].filter(entry => hasEnded(entry, date))
      for (const { key } of expired) entries.delete(key)
      this.#count -= expired.length
      if (entries.size === 0) this.#sites.delete(site)
      if (expired.some(isInstance)) this.#options.onChange(site)
    }
  }
}

function isInstance<Kept extends Instance>(entry: Kept | Withdrawal): entry is Kept {
  return 'hosts' in entry
}
