// The edges that DNS names for a site: those where a visitor would get the current page, within the owner's rules.
//
// Lists are made once and kept until the network or a verdict changes. While all edges are healthy, a query for a site
// without rules costs a few look-ups.
//
// Verdicts can be wrong about many edges at once, so they leave an answer two addresses
// (docs/design/reputation.md).

import { LRUCache } from 'lru-cache'
import { isListed } from '../../base/edge-list.ts'
import { memoize, memoizePair } from '../../base/memoize.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { EdgePolicy } from '../../resolver/selection/edge-policy.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Network } from '../live-network.ts'
import type { PolicyFilter } from './policy-filter.ts'

type Edges = readonly LiveEdge[]
/** Returns the edges of a group that the owner admits. */
type Admit = (group: Edges) => Edges

export interface Standings {
  /** Edges that fail for a site, by its label. */
  readonly failingFor: ReadonlyMap<string, ReadonlySet<PeerId>>
  /** Edges that accept connections, and then fail their probes. */
  readonly withErrors: ReadonlySet<PeerId>
  /** Edges that have sent wrong data. */
  readonly excluded: ReadonlySet<PeerId>
  /** Edges whose IPv6 address fails its probes. */
  readonly withoutIpv6: ReadonlySet<PeerId>
  /** Part of its usual answers that an edge gets, in tenths. Only edges with less than 1 are listed. */
  readonly shares: ReadonlyMap<PeerId, number>
}

export interface NamedEdgesOptions
  extends Pick<Network, 'liveEdges' | 'members' | 'registered' | 'withdrawals'> {
  /** Returns the edges that this one cannot gossip with, and names in its place. `liveEdges` changes with them. */
  readonly preferred: () => Edges
  /** Returns the same object until something changes. */
  readonly standings: () => Standings
  readonly policyOf: (label: string) => EdgePolicy | undefined
  /** Returns the filter for a policy, as the same function until countries or prices change. */
  readonly admission: () => PolicyFilter
}

interface Lists {
  readonly working: Edges
  /** `working` itself, unless it needs a spare. */
  readonly answered: Edges
  /** Whether verdicts have left so few edges that one which has failed recently is needed too. */
  readonly needsAll: boolean
}

type Known = {
  readonly policy: EdgePolicy | undefined
  readonly byAddresses: WeakMap<object, Lists>
}

const sitesMax = 1000
const levels = 10
const anyAddress = {}
/** An edge that only waits still comes before a silent one. */
const waitingShare = 0.001

export class NamedEdges {
  readonly #options: NamedEdgesOptions
  readonly #sites: () => LRUCache<string, Known>
  readonly #thinned: () => WeakMap<Edges, readonly Edges[]>
  readonly #overIpv6: () => WeakMap<Edges, Edges>
  readonly #steady: () => WeakMap<Edges, readonly Edges[]> | undefined
  #steadyAnswers = 0
  #answers = 0

  constructor(options: NamedEdgesOptions) {
    const { liveEdges, standings, admission } = options
    this.#options = options
    const empty = () => new LRUCache<string, Known>({ max: sitesMax })
    const stateOfEdges = memoizePair(standings, liveEdges, (verdicts, live) => ({ verdicts, live }))
    this.#sites = memoizePair(admission, stateOfEdges, empty)
    this.#thinned = memoize(standings, () => new WeakMap())
    this.#overIpv6 = memoize(standings, () => new WeakMap())
    this.#steady = memoize(liveEdges, live =>
      live.every(edge => steadinessOf(edge, options.withdrawals) === 1) ? undefined : new WeakMap(),
    )
  }

  /** Returns `liveEdges()` itself if all of them qualify. `only` lists the edges that a zone admits. */
  of(label: string, only?: ReadonlySet<string>): Edges {
    const { liveEdges, preferred } = this.#options
    const isOpen = this.#isUsual(label) && only === undefined && preferred().length === 0
    return isOpen ? liveEdges() : this.#listsOf(label, only).working
  }

  /** Resolvers shuffle addresses, so an edge gets a smaller share only by being absent from some answers. */
  forAnswer(label: string, only: ReadonlySet<string> | undefined, hasIpv6: boolean): Edges {
    const working = this.of(label, only)
    const areFew = working.length <= 2 && this.#options.members().length > 2
    const lists = areFew ? this.#listsOf(label, only) : undefined
    const answered = lists?.answered ?? working
    const usable = hasIpv6 ? this.#workingOverIpv6(answered) : answered
    const edges = lists?.needsAll ? usable : this.#withoutUnsteady(usable, hasIpv6)
    const { shares } = this.#options.standings()
    if (shares.size === 0) return edges
    let thinned = this.#thinned().get(edges)
    if (thinned === undefined) this.#thinned().set(edges, (thinned = thinnedLists(edges, shares)))
    // An irrational step keeps the levels even for clients that see every second answer.
    const list = thinned[Math.floor(((this.#answers++ * Math.SQRT2) % 1) * levels)]!
    const lacksTwo = hasIpv6 && list.findIndex(isOverIpv6) === list.findLastIndex(isOverIpv6)
    return lacksTwo ? edges : list
  }

  /** Keeps at least half of the edges, and an IPv6 address: if most edges look unsteady, the fault may be here. */
  #withoutUnsteady(edges: Edges, hasIpv6: boolean): Edges {
    const known = this.#steady()
    if (known === undefined) return edges
    let lists = known.get(edges)
    if (lists === undefined) known.set(edges, (lists = steadyLists(edges, this.#options.withdrawals)))
    const list = lists[Math.floor(((this.#steadyAnswers++ * Math.E) % 1) * lists.length)]!
    return hasIpv6 && !list.some(isOverIpv6) ? edges : list
  }

  #isUsual(label: string): boolean {
    const { withdrawals, standings, policyOf } = this.#options
    return policyOf(label) === undefined && !withdrawals.concerns(label) && !standings().failingFor.has(label)
  }

  #listsOf(label: string, only: ReadonlySet<string> | undefined): Lists {
    const policy = this.#options.policyOf(label)
    const sites = this.#sites()
    const key = this.#isUsual(label) ? '' : label
    let known = sites.get(key)
    if (known === undefined || known.policy !== policy)
      sites.set(key, (known = { policy, byAddresses: new WeakMap() }))
    let lists = known.byAddresses.get(only ?? anyAddress)
    if (lists === undefined) {
      const admit: Admit = group => {
        const signed = group.filter(edge => only === undefined || isListed(only, edge))
        return policy === undefined ? signed : this.#options.admission()(policy, signed)
      }
      const working = this.#find(label, admit)
      const spares = working.length <= 2 ? this.#spares(label, working, admit) : []
      // One edge alone may always leave, as in Envoy.
      const answered = working.length === 1 && spares.length > 1 ? [...working, spares[0]!] : working
      const needsAll = working.length === 1 || (spares.length > 0 && !working.some(edge => edge.isSilent))
      known.byAddresses.set(only ?? anyAddress, (lists = { working, answered, needsAll }))
    }
    return lists
  }

  /** Returns the edges that were left out and may still be named, the least harmful first. */
  #spares(label: string, working: Edges, admit: Admit): Edges {
    const { members, withdrawals, standings } = this.#options
    const { failingFor, withErrors, excluded } = standings()
    const mayBeNamed = ({ peer }: LiveEdge): boolean => {
      const { hasWrongClock, hasOldChain } = withdrawals.of(peer) ?? {}
      return !(excluded.has(peer) || hasWrongClock || hasOldChain || withdrawals.hasLeft(peer, label))
    }
    const leftOut = admit(members().filter(mayBeNamed)).filter(({ peer }) =>
      working.every(one => one.peer !== peer),
    )
    // After a closed port, a browser tries the next address. After an error, it does not.
    const harmOf = ({ peer }: LiveEdge): number =>
      withErrors.has(peer) ? 2 : failingFor.get(label)?.has(peer) ? 1 : 0
    return leftOut.sort((a, b) => harmOf(a) - harmOf(b))
  }

  /** Never removes the last IPv6 address: with two edges, the one with a broken route also reports the other. */
  #workingOverIpv6(edges: Edges): Edges {
    const { withoutIpv6 } = this.#options.standings()
    if (withoutIpv6.size === 0) return edges
    let working = this.#overIpv6().get(edges)
    if (working === undefined) {
      working = edges.filter(({ peer, ipv6 }) => ipv6 !== '' && !withoutIpv6.has(peer))
      this.#overIpv6().set(edges, working)
    }
    return working.length > 0 ? working : edges
  }

  /** Takes the first of these groups in which the owner admits an edge, so that a site never loses its last one. */
  #find(label: string, admit: Admit): Edges {
    const { liveEdges, members, registered, withdrawals, standings, preferred } = this.#options
    // SERVFAIL would take the site down if this edge is its only delegated name server.
    const others = preferred().length > 0 ? admit(preferred()) : []
    if (others.length > 0) return others
    const failing = standings().failingFor.get(label)
    const isComplete = ({ peer }: LiveEdge): boolean => !withdrawals.hasLeft(peer, label)
    // Most edges are out of reach and may serve the site, so resolvers should ask one of those.
    const isCutOff = 2 * members().length <= registered().length
    const isWilling = (edge: LiveEdge): boolean =>
      isCutOff ? isComplete(edge) : !withdrawals.denies(edge.peer, label)
    const live = liveEdges()
    const groups = [
      () => live.filter(edge => isComplete(edge) && !failing?.has(edge.peer)),
      () => live.filter(isComplete),
      () => live.filter(isWilling),
      () => members().filter(isWilling),
    ]
    for (const group of groups) {
      const edges = admit(group())
      if (edges.length === live.length && edges.every((edge, i) => edge === live[i])) return live
      if (edges.length > 0) return edges
    }
    return []
  }
}

const isOverIpv6 = ({ ipv6 }: LiveEdge): boolean => ipv6 !== ''

/** Returns the part of its usual answers that an edge gets: 1 unless it is silent, or has failed recently. */
export function steadinessOf(edge: LiveEdge, withdrawals: Pick<Network['withdrawals'], 'of'>): number {
  return edge.isSilent ? 0 : (withdrawals.of(edge.peer)?.returnShare ?? 1)
}

/** Returns a list for each quarter of the answers. Shares count relative to the median. */
function steadyLists(edges: Edges, withdrawals: Network['withdrawals']): Edges[] {
  const shareOf = (edge: LiveEdge): number =>
    edge.isSilent ? 0 : Math.max(waitingShare, steadinessOf(edge, withdrawals))
  const median = edges.map(shareOf).sort((a, b) => a - b)[Math.floor(edges.length / 2)] ?? 0
  return [0.25, 0.5, 0.75, 1].map(level => edges.filter(edge => shareOf(edge) >= median * level))
}

/** Shares count relative to the median, so every result has half of the edges, and at least two. */
function thinnedLists(edges: Edges, shares: Standings['shares']): Edges[] {
  const shareOf = ({ peer }: LiveEdge): number => shares.get(peer) ?? 1
  const keptMin = Math.max(2, Math.ceil(edges.length / 2))
  const median = edges.map(shareOf).sort((a, b) => b - a)[keptMin - 1] ?? 0
  let last = edges
  return Array.from({ length: levels }, (_, level) => {
    const kept = last.filter(edge => shareOf(edge) > (median * level) / levels)
    return kept.length === last.length ? last : (last = kept)
  })
}
