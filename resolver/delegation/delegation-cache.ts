// Caches zone cuts and the addresses of name servers, so that a look-up begins near its end and the root servers are
// queried once in hours.
//
// A zone cut is stored under its own name and came from its parent, so false data affects only the zone of its author.
// The least recently used entries are evicted; those that every look-up uses, such as `com`, stay.

import { boundedCache } from '../../base/cache-bound.ts'
import { types } from '../wire/codes.ts'
import type { Name } from '../wire/name.ts'
import { parentOf, rootName } from '../wire/name.ts'
import type { Cut } from './read-reply.ts'

export interface DelegationCache {
  /** Returns the closest cached zone cut at or above `name`. */
  closest(name: Name): Cut
  /** Returns the closest cached zone cut strictly above `name`; the root if there is no other. */
  closestAbove(name: Name): Cut
  add(cut: Cut): void
  /** Removes a zone cut whose servers are unusable; the root stays. */
  remove(cut: Cut): void
  /** Whether a server recently said that `name` is not a zone cut, so that lookups below it can skip it. */
  isPlain(name: Name): boolean
  addPlain(name: Name): void
  /** Returns the addresses of type A or AAAA that the zone of `host` gave; undefined if they are unknown. */
  addressesOf(host: Name, type: number): readonly string[] | undefined
  addAddresses(host: Name, type: number, addresses: readonly string[], ttlS: number): void
  /** Returns the addresses that a cached zone cut above `host` has for it. */
  glueOf(host: Name): readonly string[]
}

/**
 * Top-level domains use a TTL of two days. A limit of six hours follows an owner who moves a zone within the day.
 */
const keptMaxS = 6 * 3600
/** A new zone cut is still found: the server of the zone above refers to it. */
const plainMs = 600_000

/** `now` returns ms. */
export function createDelegationCache(root: Cut, countMax: number, now: () => number): DelegationCache {
  const kept = boundedCache<Name, { readonly cut: Cut; readonly endsAt: number }>(countMax)
  const plain = boundedCache<Name, number>(countMax)
  const hosts = boundedCache<string, { readonly addresses: readonly string[]; readonly endsAt: number }>(
    countMax,
  )
  const closest = (name: Name): Cut => {
    for (let at = name; at !== rootName; at = parentOf(at)) {
      const found = kept.get(at)
      if (found === undefined) continue
      if (found.endsAt > now()) return found.cut
      kept.delete(at)
    }
    return root
  }
  return {
    closest,
    closestAbove: name => closest(parentOf(name)),
    add(cut) {
      kept.set(cut.name, { cut, endsAt: now() + 1000 * Math.min(cut.ttlS, keptMaxS) })
    },
    remove(cut) {
      kept.delete(cut.name)
      for (const { name } of cut.hosts)
        for (const type of [types.A, types.AAAA]) hosts.delete(`${type} ${name}`)
    },
    isPlain: name => (plain.peek(name) ?? 0) > now(),
    addPlain(name) {
      plain.set(name, now() + plainMs)
    },
    addressesOf(host, type) {
      const found = hosts.size === 0 ? undefined : hosts.peek(`${type} ${host}`)
      return found !== undefined && found.endsAt > now() ? found.addresses : undefined
    },
    addAddresses(host, type, addresses, ttlS) {
      hosts.set(`${type} ${host}`, { addresses, endsAt: now() + 1000 * Math.min(ttlS, keptMaxS) })
    },
    glueOf(host) {
      for (let cut = closest(host); cut !== root; cut = closest(parentOf(cut.name))) {
        const { addresses = [] } = cut.hosts.find(({ name }) => name === host) ?? {}
        if (addresses.length > 0) return addresses
      }
      return []
    },
  }
}
