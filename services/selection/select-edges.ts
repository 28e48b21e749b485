// Selects the edges for a client: by the operator's map, otherwise by the client's location, otherwise by distance
// from this edge. While an edge has too much traffic, a plan splits the clients.
//
//   handshakes ─► samples ─► client/ records ─► P-Grid      measurements of this edge, published once an hour
//   query ─► map? ─► plan? ─► location? ─► nearest bands, in proportion ─► answer
//                       └─ queued ─► P-Grid ─► estimate ─► location   used by later queries
//
// An answer never waits for the P-Grid. Only records of registered edges count. They affect which edges a client gets,
// never the content of a name (docs/internals/clients.md, docs/internals/selection.md).

import { realClock } from '../../base/io/clock.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { EdgeLoad } from '../../resolver/selection/edge-capacity.ts'
import { RttSamples } from '../../resolver/selection/rtt-samples.ts'
import type { EdgeContext } from '../edge-context.ts'
import { createEdgeChooser, type EdgeChooser } from './choose-edges.ts'
import { type ClientSources, type LookupQueue, startLookups } from './client-locations.ts'
import { type ClientMap, openClientMap } from './io/open-client-map.ts'
import { type LoadExchange, type OpenLoadRequests, startLoadExchange } from './load-exchange.ts'
import { startPublishing } from './publish-client-locations.ts'

export interface EdgeSelectorOptions extends ClientSources {
  readonly openRequests: OpenLoadRequests
  /** The selector fills this map with the load of edges. */
  readonly loads: Map<PeerId, EdgeLoad>
  /** Returns the load of this edge since the last call. 1 is the most that it can handle. */
  readonly ownLoad: () => number
}

/** The chooser of another thread, whose clients count as those of the selector. */
export interface RemoteChooser extends LookupQueue {
  /** Adds its answers to the selector's plan. */
  collectAnswers(): Promise<void>
}

export interface EdgeSelector extends EdgeChooser {
  /** Records the round trip of a handshake with a client at `address`, in the notation of sockets. */
  rttMeasured(address: string, rttMs: number): void
  stats(): { known: number; waiting: number }
  connect(remote: RemoteChooser): void
  readonly map: () => ClientMap
  readonly loads: LoadExchange
}

/** Faults of the client map: config/unreadable, config/invalid. */
export async function openEdgeSelector(
  context: EdgeContext,
  options: EdgeSelectorOptions,
): Promise<EdgeSelector> {
  const { settings, meter } = context
  const { now } = options.clock ?? realClock
  const map = await openClientMap(context)
  const chooser = createEdgeChooser({ ...options, settings, meter, map, now })
  const { locations, plan } = chooser
  const samples = new RttSamples(settings['clients.prefixesMax'])
  let remote: RemoteChooser | undefined
  startLookups(context, options, {
    async takeUnknown(countMax) {
      const own = locations.takeUnknown(countMax)
      return own.concat((await remote?.takeUnknown(countMax - own.length)) ?? [])
    },
    setLocation(prefix, location) {
      locations.set(prefix, location, now())
      remote?.setLocation(prefix, location)
    },
  })
  startPublishing(context, options, samples)
  const loads = startLoadExchange(context, {
    ...options,
    plan,
    nearest: chooser.nearHere,
    costMs: chooser.distanceMs,
    collectAnswers: () => remote?.collectAnswers(),
  })
  return {
    ...chooser,
    map,
    loads,
    connect(given) {
      remote = given
    },
    rttMeasured(address, rttMs) {
      if (settings['clients.publishMax'] > 0) samples.add(address, rttMs)
    },
    stats: () => locations.stats(),
  }
}
