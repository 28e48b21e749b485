// Finds out whether this edge may be cut off from edges that still serve.
//
// An edge is unreachable if gossip suspects it and its machine neither accepts nor refuses a connection. A stopped,
// crashed or frozen process does not count. A dead machine does, because nothing tells it from a broken route.

import { type Random, sample } from '../../base/random.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { LiveEdge } from '../live-edges.ts'

export interface StoreReplicas {
  readonly label: string
  readonly members: readonly string[]
}

export interface Isolation {
  /** Whether this edge hears nobody, and two or more edges are unreachable. In a pair, neither is better off. */
  readonly isAlone: boolean
  /** Labels of the sites with a store of which most replicas are unreachable. */
  readonly sitesWithoutData: ReadonlySet<string>
}

export const noIsolation: Isolation = { isAlone: false, sitesWithoutData: new Set() }

interface Options {
  /** Returns the registered edges, without this one and those that have announced their stop. */
  readonly others: () => readonly LiveEdge[]
  /** Returns the peers that gossip knows as alive, and does not suspect. */
  readonly heard: () => ReadonlySet<PeerId>
  readonly stores: () => readonly StoreReplicas[]
  /** Whether visitors get only files, as when a store is for Redis clients. False while that is unknown. */
  readonly isStatic: (label: string) => boolean
  /** Never rejects. */
  readonly isUnreachable: (edge: LiveEdge) => Promise<boolean>
  readonly onChange: () => void
  readonly now: () => number
  readonly random: Random
}

const askedMax = 12
const roundMs = 5000

export class IsolationCheck {
  readonly #options: Options
  readonly #unreachable = new Set<string>()
  /** When an edge may be tried again. */
  readonly #dueAt = new Map<string, number>()
  #isolation = noIsolation

  constructor(options: Options) {
    this.#options = options
  }

  /** Returns the same object until something changes. */
  isolation(): Isolation {
    return this.#isolation
  }

  /** Call it every second. Opens connections only to edges that could change the result. */
  turn(): void {
    const { others, heard, isStatic, now, random } = this.#options
    const [all, alive] = [others(), heard()]
    const unheard = all.filter(({ peer }) => !alive.has(peer))
    const peers = new Set<string>(unheard.map(({ peer }) => peer))
    const hearsNobody = unheard.length >= 2 && unheard.length === all.length
    const known = peers.size === 0 ? [] : this.#options.stores()
    const stores = known.filter(store => isMostlyIn(store, peers) && !isStatic(store.label))
    const relevant = hearsNobody ? peers : peers.intersection(new Set(stores.flatMap(store => store.members)))
    for (const peer of this.#dueAt.keys()) {
      if (relevant.has(peer)) continue
      this.#dueAt.delete(peer)
      this.#unreachable.delete(peer)
    }
    const due = unheard.filter(({ peer }) => relevant.has(peer) && (this.#dueAt.get(peer) ?? 0) <= now())
    for (const edge of sample(random, due, Math.min(due.length, askedMax))) void this.#try(edge)
    const labels = stores.flatMap(store => (isMostlyIn(store, this.#unreachable) ? store.label : []))
    this.#set(hearsNobody && this.#unreachable.size >= 2, new Set(labels))
  }

  async #try(edge: LiveEdge): Promise<void> {
    const dueAt = this.#options.now() + roundMs
    this.#dueAt.set(edge.peer, dueAt)
    const isUnreachable = await this.#options.isUnreachable(edge)
    if (this.#dueAt.get(edge.peer) !== dueAt) return
    if (isUnreachable) this.#unreachable.add(edge.peer)
    else this.#unreachable.delete(edge.peer)
  }

  #set(isAlone: boolean, sitesWithoutData: ReadonlySet<string>): void {
    const before = this.#isolation
    const hasSameSites = sitesWithoutData.symmetricDifference(before.sitesWithoutData).size === 0
    if (isAlone === before.isAlone && hasSameSites) return
    this.#isolation = { isAlone, sitesWithoutData }
    this.#options.onChange()
  }
}

const isMostlyIn = ({ members }: StoreReplicas, peers: ReadonlySet<string>): boolean =>
  2 * members.filter(peer => peers.has(peer)).length > members.length
