// Builds an edge's view of the network. Derived lists are cached until something changes. Names expire by the system
// clock, so an edge that started with a wrong clock recovers as soon as the clock is set.

import { realClock } from '../base/io/clock.ts'
import { startInterval } from '../base/io/interval.ts'
import { realClockHistory } from '../base/io/real-clock-history.ts'
import { realRandom } from '../base/io/secure-random.ts'
import { memoize } from '../base/memoize.ts'
import { rendezvous } from '../base/rendezvous-hash.ts'
import { followedSource } from '../content/ipfs/content-path.ts'
import { createNamedRoots } from '../content/replication/named-roots.ts'
import { Withdrawals } from '../overlay/health/withdrawals.ts'
import type { Overlay } from '../overlay/overlay.ts'
import type { PeerId } from '../overlay/peer-id.ts'
import type { NameEntry } from '../registry-contract/names/name-entry.ts'
import { hasEverActed, may } from '../registry-contract/names/rights.ts'
import type { FollowedRoots } from '../services/content/io/followed-roots.ts'
import type { EdgeContext } from '../services/edge-context.ts'
import type { EdgeEvents } from '../services/edge-events.ts'
import {
  completeProviders,
  type LiveEdge,
  liveEdges,
  nearestFirst,
  withPeer,
} from '../services/live-edges.ts'
import { decodeRoot, type Network, providerKey } from '../services/live-network.ts'
import { askServing, Outsiders } from '../services/monitoring/outsiders.ts'
import { watchReturnedNames } from '../services/names/returned-names.ts'
import { isListening, StartingEdges } from '../services/selection/starting-edges.ts'

const clockCheckMs = 1000

/** Keeps its lists current by the events of `events`, before later subscribers run. */
export function createNetwork(
  events: EdgeEvents,
  { follower, standing, team, renewals }: Pick<Network, 'follower' | 'standing' | 'team' | 'renewals'>,
  overlay: Overlay,
  followed: FollowedRoots,
  { stack, log }: Pick<EdgeContext, 'stack' | 'log'>,
): Network {
  const { registry } = follower
  const rootOf = (name: NameEntry): string | undefined => {
    const { root, source } = targetOf(name)
    return source === undefined ? root : followed.get(name.label, source)
  }
  let serving: readonly LiveEdge[] | undefined
  let alive: readonly LiveEdge[] | undefined
  let registered: readonly LiveEdge[] | undefined
  const exclusions = createExclusions()
  const withdrawals = new Withdrawals()
  const starting = stack.use(
    new StartingEdges({
      clock: realClock,
      async isListening(edge) {
        const before = withdrawals.of(edge.peer)
        const isOpen = await isListening(edge, withdrawals)
        if (withdrawals.of(edge.peer) !== before) network.changed()
        return isOpen
      },
      onReady: () => network.changed(),
    }),
  )
  const others: (() => Iterable<string>)[] = []
  const named = createNamedRoots({
    *labels() {
      for (const { label } of registry.names()) yield label
    },
    rootOf(label) {
      const name = registry.lookup(label, Date.now())
      return name && rootOf(name)
    },
    *others() {
      for (const roots of others) yield* roots()
    },
    now: realClock.now,
  })
  let turn = 0
  events.on('network', () => {
    serving = undefined
    alive = undefined
    registered = undefined
    named.refresh()
    // Ports are checked before the first query needs the result.
    network.readyEdges()
  })
  events.on('chain', ({ labels }) => {
    named.namesChanged(labels)
    events.emit('network')
  })
  const checkClock = watchReturnedNames(registry, realClockHistory, labels =>
    events.emit('chain', { labels, edges: false, claims: false, gaps: 0 }),
  )
  const onBug = (err: unknown): void =>
    log.error({ err }, 'looking for returned names failed because of a bug')
  stack.defer(startInterval(clockCheckMs, async () => checkClock(), onBug))
  const network: Network = {
    follower,
    standing,
    renewals,
    overlay,
    liveEdges() {
      if (serving !== undefined) return serving
      const members = network.members()
      const reachable = members.filter(
        ({ peer }) =>
          !exclusions.has(peer) && !withdrawals.of(peer)?.hasWrongClock && !withdrawals.of(peer)?.hasOldChain,
      )
      return (serving = reachable.length === 0 ? members : reachable)
    },
    readyEdges: memoize(
      () => network.liveEdges(),
      live => starting.readyAmong(live, overlay.routable()),
    ),
    members() {
      if (alive !== undefined) return alive
      const own = overlay.self()
      // An edge that has left DNS still names itself if no other edge remains.
      const others = own.status === 'left' ? liveEdges(registry.edges(), overlay.routable()) : []
      const edges = others.length > 0 ? others : liveEdges(registry.edges(), [own, ...overlay.routable()])
      const marked = edges.map(edge => (overlay.isSilent(edge.peer) ? { ...edge, isSilent: true } : edge))
      return (alive = marked.map(edge =>
        withdrawals.of(edge.peer)?.lacksIpv6 ? { ...edge, ipv6: '' } : edge,
      ))
    },
    registered() {
      if (registered !== undefined) return registered
      const present = new Set([overlay.peer, ...network.members().map(({ peer }) => peer)])
      const all = registry.edges().map(withPeer)
      return (registered = all.filter(edge => !renewals?.isAbandoned(edge) || present.has(edge.peer)))
    },
    exclude(reason, peers) {
      if (exclusions.set(reason, peers)) events.emit('network')
    },
    withdrawals,
    outsiders: new Outsiders({
      members: () => network.members(),
      registered: () => network.registered(),
      onChange: () => network.changed(),
      self: overlay.peer,
      askServing,
      now: realClock.now,
      random: realRandom,
    }),
    self: () => network.liveEdges().find(({ peer }) => peer === overlay.peer),
    name: label => registry.lookup(label, Date.now()),
    team,
    may(key, action, label) {
      const name = network.name(label)
      return name !== undefined && may(team(), key, action, name, Date.now())
    },
    hasEverActed(key, label, scope) {
      const name = network.name(label)
      return name !== undefined && hasEverActed(team(), key, name, scope)
    },
    ownersOf(label) {
      const name = network.name(label)
      return name && (team().successionOf(name.node)?.owners ?? [name.owner])
    },
    rootOf,
    followed,
    named,
    addReferences(roots) {
      others.push(roots)
      named.refresh()
    },
    responsibleEdges(root, countMax) {
      const edges = network.liveEdges().filter(({ peer }) => withdrawals.storesRoot(peer, root))
      const peers = rendezvous(
        root,
        edges.map(({ peer }) => peer),
        countMax,
      )
      return peers.map(id => edges.find(({ peer }) => peer === id)!)
    },
    nearest: (edges, countMax) => nearestFirst(edges, ({ peer }) => overlay.rttMs(peer), turn++, countMax),
    onChange: action => void events.on('network', action),
    changed: () => void events.emit('network'),
    onChain: action => void events.on('chain', action),
    loads: new Map(),
    async providers(cid) {
      const records = await overlay.records.get(providerKey(cid))
      const completeEdges = completeProviders(network.liveEdges(), records)
      return network.nearest(completeEdges, completeEdges.length)
    },
  }
  network.readyEdges()
  return network
}

function createExclusions() {
  const lists = new Map<string, ReadonlySet<PeerId>>()
  return {
    has: (peer: PeerId): boolean => [...lists.values()].some(peers => peers.has(peer)),
    /** Returns whether the list of this reason changed. */
    set(reason: string, peers: ReadonlySet<PeerId>): boolean {
      const before = lists.get(reason) ?? new Set()
      lists.set(reason, peers)
      return peers.size !== before.size || !peers.isSubsetOf(before)
    },
  }
}

type Target = { readonly root?: string | undefined; readonly source?: string }

/** Cache of decoded roots. Every query and request needs one, and decoding costs as much as the rest of an answer. */
const targets = new WeakMap<NameEntry, Target>()

/** Content hashes are untrusted input: a hash that is neither a valid CID nor a source counts as no content. */
function targetOf(name: NameEntry): Target {
  let target = targets.get(name)
  if (target === undefined) {
    const { contenthash } = name
    const source = followedSource(contenthash)
    target =
      source === undefined ? { root: contenthash === '0x' ? undefined : decodeRoot(contenthash) } : { source }
    targets.set(name, target)
  }
  return target
}
