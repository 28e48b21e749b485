// Shares the places for concurrent look-ups between clients, and those of one client between domains: a router is one
// client for all its devices.
//
// Anybody may take a free place. When none is left, the largest holder gives one up.

import { ancestorOf, type Name } from '../../resolver/wire/name.ts'

/** Each look-up takes about 20 kB with its sockets. */
export const lookUpsMax = 2000
/** The usual time within which an answer arrives (RFC 8767 §5). It also bounds the look-ups that a flood can begin. */
const overdueMs = 1800

interface Place {
  readonly takenAt: number
  readonly giveUp: () => void
}

/** The sets are in the order of age. */
interface Share {
  readonly places: Set<Place>
  readonly byDomain: Map<Name, Set<Place>>
}

const domainOf = (name: Name): Name => ancestorOf(name, 2)
const oldestOf = (places: ReadonlySet<Place>): Place => places.values().next().value!

export class LookUpShares {
  readonly #now: () => number
  readonly #byClient = new Map<string, Share>()
  #taken = 0

  constructor(now: () => number) {
    this.#now = now
  }

  isUsedUp(client: string, name: Name): boolean {
    return this.#taken >= lookUpsMax && this.#placeFor(client, name) === undefined
  }

  /** Requires that the share is not used up. Returns the function that frees the place, which `giveUp` must call. */
  take(client: string, name: Name, giveUp: () => void): () => void {
    if (this.#taken >= lookUpsMax) this.#placeFor(client, name)!.giveUp()
    const place = { takenAt: this.#now(), giveUp }
    const domain = domainOf(name)
    const share: Share = this.#byClient.get(client) ?? { places: new Set(), byDomain: new Map() }
    const inDomain = share.byDomain.get(domain) ?? new Set()
    this.#byClient.set(client, share)
    share.places.add(place)
    share.byDomain.set(domain, inDomain.add(place))
    this.#taken++
    return () => {
      this.#taken--
      share.places.delete(place)
      inDomain.delete(place)
      if (inDomain.size === 0) share.byDomain.delete(domain)
      if (share.places.size === 0) this.#byClient.delete(client)
    }
  }

  /** Returns the place that a new look-up may take over. A lead of one does not count: it would only change sides. */
  #placeFor(client: string, name: Name): Place | undefined {
    const own = this.#byClient.get(client)
    const { places } = largest(this.#byClient.values(), share => share.places.size)
    if (own === undefined || places.size > own.places.size + 1) return oldestOf(places)
    if (this.#now() - oldestOf(own.places).takenAt >= overdueMs) return oldestOf(own.places)
    const crowded = largest(own.byDomain.values(), ({ size }) => size)
    return crowded.size > (own.byDomain.get(domainOf(name))?.size ?? 0) + 1 ? oldestOf(crowded) : undefined
  }
}

function largest<T>(holders: Iterable<T>, sizeOf: (holder: T) => number): T {
  return [...holders].reduce((one, other) => (sizeOf(other) > sizeOf(one) ? other : one))
}
