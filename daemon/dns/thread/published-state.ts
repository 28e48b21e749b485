// Reads what the DNS thread needs from the parts of an edge.

import { realClock } from '../../../base/io/clock.ts'
import { memoize, memoizePair } from '../../../base/memoize.ts'
import type { Settings } from '../../../config/all-settings.ts'
import type { Names } from '../../../resolver/zone/registered-names.ts'
import type { Zone } from '../../../resolver/zone/zone.ts'
import type { DiscoveryPart } from '../../../services/early-parts.ts'
import type { Network } from '../../../services/live-network.ts'
import type { Isolation } from '../../../services/monitoring/isolation.ts'
import type { Admission } from '../../../services/selection/admitted-edges.ts'
import type { EdgeSelector } from '../../../services/selection/select-edges.ts'
import { siteOfName } from '../site-names.ts'
import type { Snapshot } from './messages.ts'
import type { PublishedState } from './publisher.ts'

export interface DnsParts {
  readonly isPrivateNetwork: boolean
  readonly network: Network
  readonly clients: EdgeSelector
  readonly admission: Admission
  readonly names: Names
  /** Returns the zones of owners and of domains, as the same array until one changes. */
  readonly zones: () => readonly Zone[]
  readonly discovery: DiscoveryPart['dns']
}

export function publishedState(
  settings: Settings,
  parts: DnsParts,
  isolation: () => Isolation,
): PublishedState {
  const { network, admission, zones } = parts
  const { registry } = network.follower
  return {
    zones,
    snapshot: snapshotOf(parts, isolation),
    *labels() {
      for (const { label } of registry.names()) yield label
    },
    siteOf(label) {
      // The thread compares the term with the clock, which may be corrected later.
      const name = registry.lookup(label, 0)
      if (name === undefined) return undefined
      const edgePolicy = admission.knownPolicy(label)
      return { ...siteOfName(settings, network, name), expiresAt: name.expiresAt, edgePolicy }
    },
  }
}

function snapshotOf(parts: DnsParts, isolation: () => Isolation): () => Snapshot {
  const { network, clients, admission, names, discovery, isPrivateNetwork } = parts
  const edges = memoize(network.liveEdges, live => ({
    live,
    ready: network.readyEdges(),
    members: network.members(),
    registered: network.registered(),
    preferred: network.outsiders.preferred(),
    withdrawals: new Map(network.members().map(({ peer }) => [peer, network.withdrawals.of(peer)])),
  }))
  const distances = distancesOf(network)
  const clientMap = memoize(clients.map, map => map.data())
  const claimed = memoize(network.follower.registry.claims, claims => new Set(claims.map(({ name }) => name)))
  // No name is registered without the only edge of a private network, so its snapshot does not age.
  const isOnlySource = (): boolean =>
    isPrivateNetwork &&
    network.registered().length === 1 &&
    network.registered()[0]!.peer === network.overlay.peer
  return () => ({
    edges: edges(),
    distances: distances(),
    isolation: isolation(),
    standings: admission.standings(),
    countries: admission.countries(),
    prices: admission.prices(),
    clientMap: clientMap(),
    survey: clients.survey(),
    countryDatabase: clients.countryDatabase(clients.survey().size > 0),
    shares: clients.plan.shares,
    claimedDomains: claimed(),
    admittedByToken: names.admittedByToken?.(),
    services: discovery.scope(),
    serial: names.serial(),
    isStale: names.isStale?.() === true,
    // The timer for a whole second may fire a millisecond early.
    takenAt: isOnlySource() ? Infinity : 1000 * Math.floor((realClock.now() + 2) / 1000),
  })
}

/** Distances are read once a second, less often in a large network, and once by an only edge. */
const distancesPerS = 200

function distancesOf({ members, overlay }: Network): () => Snapshot['distances'] {
  const period = (): number => {
    if (members().length === 1) return 0
    const periodMs = 1000 * Math.max(1, members().length / distancesPerS)
    return Math.floor(realClock.now() / periodMs)
  }
  const distanceOf = (peer: string) => ({
    rttMs: overlay.rttMs(peer),
    coordinate: overlay.coordinateOf(peer),
  })
  return memoizePair(members, period, edges => new Map(edges.map(({ peer }) => [peer, distanceOf(peer)])))
}
