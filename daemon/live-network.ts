// An edge's view of the network for all other folders: names and edges from the chain, live members from
// gossip, content providers from the records. Derived lists are cached until something changes. Names expire by
// the system clock, so an edge that started with a wrong clock recovers as soon as the clock is set.

import { fromHex } from '../base/bytes.ts'
import { unlessFault } from '../base/fault.ts'
import { realClock } from '../base/io/clock.ts'
import { realRandom } from '../base/io/secure-random.ts'
import { memoize } from '../base/memoize.ts'
import { rendezvous } from '../base/rendezvous-hash.ts'
import { decodeContenthash, formatCid } from '../content/dag/cid.ts'
import { followedSource } from '../content/ipfs/content-path.ts'
import { createNamedRoots, type NamedRoots } from '../content/replication/named-roots.ts'
import { Withdrawals } from '../overlay/health/withdrawals.ts'
import type { PeerId } from '../overlay/peer-id.ts'
import type { Follower } from '../registry-contract/io/follow-chain.ts'
import type { NameEntry } from '../registry-contract/names/name-entry.ts'
import type { Changes } from '../registry-contract/names/registry.ts'
import { type Action, hasEverActed, may } from '../registry-contract/names/rights.ts'
import type { Team } from '../registry-contract/names/team.ts'
import type { KeyScope } from '../registry-contract/names/team-change.ts'
import type { EdgeLoad } from '../resolver/selection/edge-capacity.ts'
import type { FollowedRoots } from './content/followed-roots.ts'
import type { EdgeEvents } from './edge-events.ts'
import { askServing, Outsiders } from './health/outsiders.ts'
import { completeProviders, type LiveEdge, liveEdges, nearestFirst, withPeer } from './live-edges.ts'
import type { Standing } from './names/lag-watch.ts'
import type { Overlay } from './overlay/overlay.ts'
import { isListening, StartingEdges } from './starting-edges.ts'

export interface Network {
  readonly follower: Follower
  readonly standing: Standing
  readonly overlay: Overlay
  /** Returns the edges that serve now. The array is the same until something changes. */
  liveEdges(): readonly LiveEdge[]
  /** Returns the live edges that DNS may name: `liveEdges()` itself, unless some have not opened their ports yet. */
  readyEdges(): readonly LiveEdge[]
  /**
   * All registered edges that are alive, also those that fail their probes. Returns the same array until
   * something changes.
   */
  members(): readonly LiveEdge[]
  /** Returns all edges of the registry, and the same array until something changes. */
  registered(): readonly LiveEdge[]
  /** Leaves these edges out of `liveEdges`, unless none would remain. Each reason has its own list. */
  exclude(reason: 'probes' | 'reputation', peers: ReadonlySet<PeerId>): void
  /** Records what edges have given up, this one included. Call `changed` after changing it. */
  readonly withdrawals: Withdrawals
  /** Tracks the registered edges that answer although gossip does not know them. */
  readonly outsiders: Outsiders
  self(): LiveEdge | undefined
  name(label: string): NameEntry | undefined
  team(): Team
  /** Whether a key may do this for a registered name now. It knows no scopes of deploy keys: SiteAccess does. */
  may(key: string | undefined, action: Action, label: string): boolean
  /** Whether a statement of this key counts if another edge has stored it. */
  hasEverActed(key: string | undefined, label: string, scope?: KeyScope): boolean
  /** Returns the owner of a registered name, after those from whom it inherited the name. */
  ownersOf(label: string): readonly string[] | undefined
  /** Returns the canonical CID that a name points to, directly or through a source that it follows. */
  rootOf(name: NameEntry): string | undefined
  readonly followed: FollowedRoots
  /** Tracks the roots that names point to. */
  readonly named: Omit<NamedRoots, 'refresh'>
  /** Adds roots that names refer to in other ways, such as their zones. */
  addReferences(roots: () => Iterable<string>): void
  /** Returns the edges that should store a root. Edges with a full disk, and those that deny the root, are skipped. */
  responsibleEdges(root: string, countMax: number): readonly LiveEdge[]
  /** Sorts by the round trip from this edge. Edges with a similar round trip alternate. */
  nearest(edges: readonly LiveEdge[], countMax: number): readonly LiveEdge[]
  onChange(action: () => void): void
  /** Calls the subscribers of `onChange`. */
  changed(): void
  /** Calls `action` with each change of the registry. */
  onChain(action: (changes: Changes) => void): void
  /** Loads reported in the last exchange (selection/load-exchange.ts). */
  readonly loads: Map<PeerId, EdgeLoad>
  /** Returns the live edges that hold a complete root, this one included, nearest first. */
  providers(cid: string): Promise<readonly LiveEdge[]>
}

/** Keeps its lists current by the events of `events`, before later subscribers run. */
export function createNetwork(
  events: EdgeEvents,
  { follower, standing, team }: Pick<Network, 'follower' | 'standing' | 'team'>,
  overlay: Overlay,
  followed: FollowedRoots,
  stack: AsyncDisposableStack,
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
  const network: Network = {
    follower,
    standing,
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
      return (alive = edges.map(edge =>
        withdrawals.of(edge.peer)?.lacksIpv6 ? { ...edge, ipv6: '' } : edge,
      ))
    },
    registered: () => (registered ??= registry.edges().map(withPeer)),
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

/** Returns the key of the provider records for a root. */
export const providerKey = (cid: string): string => `holder/${cid}`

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

export function decodeRoot(contenthash: string): string | undefined {
  return unlessFault(() => formatCid(decodeContenthash(fromHex(contenthash)!)))
}
