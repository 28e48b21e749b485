// Measures machines for hire: how fast they send a large block, and how much of the time they are alive.
//
// Each edge measures a few others (overlay/offers/measurement.ts) and publishes the results, which every edge reads
// that is asked for machines. The block is the one that warms up connections, so every version of an edge has it.

import { LRUCache } from 'lru-cache'
import type { MeasuredMachine } from '../../base/api/hosting.ts'
import { isFault } from '../../base/fault.ts'
import { dateOf, realClock } from '../../base/io/clock.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { warmupBytes, warmupCid } from '../../content/fetch/connection-warmup.ts'
import type { ContentPart } from '../../daemon/content/content.ts'
import { providerOf } from '../../daemon/content/find-providers.ts'
import type { EdgeContext } from '../../daemon/edge-context.ts'
import { startInterval } from '../../daemon/io/interval.ts'
import type { LiveEdge } from '../../daemon/live-edges.ts'
import type { Network } from '../../daemon/live-network.ts'
import {
  decodeMeasurement,
  encodeMeasurement,
  measuredBy,
  measurementKey,
  measurersOf,
  measuringOrder,
  summaryOf,
} from '../../overlay/offers/measurement.ts'
import { decodeEarlierOffer, earlierKey } from '../../overlay/offers/offer.ts'
import type { PeerId } from '../../overlay/peer-id.ts'

const turnMs = 10_000
/** Three blocks of 1 MiB for each of eight machines in this time are 3.5 kB/s. */
const repeatMs = 2 * 3_600_000
/** After a failure, and for machines without an offer. */
const retryMs = 60_000
const lifeMs = 12 * 3_600_000
const requestMs = 30_000
const blocks = 3
const dayMs = 24 * 3_600_000
/** The order of 10,000 edges takes some 20 ms. */
const orderMs = 60_000
const readMs = 30_000
const readMax = 1000

interface Watched {
  looks: number
  alive: number
  triedAt: number
  readonly since: number
}

/** The returned function reads what all edges measured. */
export function startMeasuring(
  { log, stack }: Pick<EdgeContext, 'log' | 'stack'>,
  network: Network,
  gateway: ContentPart['gateway'],
): (machine: PeerId) => Promise<MeasuredMachine | undefined> {
  const { peer: self, records, rttMs } = network.overlay
  const orderOf = createOrder(network)
  const watched = new Map<PeerId, Watched>()
  const stopped = new AbortController()
  const isOffered = async (peer: PeerId): Promise<boolean> => {
    const [offer] = await records.get(earlierKey(peer))
    return offer !== undefined && decodeEarlierOffer(offer.value).memoryBytes > 0
  }
  const measure = async (edge: LiveEdge): Promise<void> => {
    const cid = parseCid(warmupCid)
    let bytesPerS = 0
    // The first one opens the connection, and other work of both machines may delay another one.
    for (let i = 0; i < blocks; i++) {
      const signal = AbortSignal.any([stopped.signal, AbortSignal.timeout(requestMs)])
      const startedAt = realClock.now()
      const request = { cid, root: cid, bytesMax: warmupBytes, signal }
      const { length } = await gateway.get(providerOf(edge, rttMs(edge.peer)), request)
      const tookMs = Math.max(1, realClock.now() - startedAt - (rttMs(edge.peer) ?? 0))
      bytesPerS = Math.max(bytesPerS, Math.round((1000 * length) / tookMs))
    }
    const { alive, looks } = watched.get(edge.peer)!
    const uptime = Math.round((1000 * alive) / looks) / 1000
    await records.publish(measurementKey(edge.peer), encodeMeasurement({ bytesPerS, uptime }), lifeMs)
  }
  const turn = async (): Promise<void> => {
    const now = realClock.now()
    const edges = new Map(network.members().map(edge => [edge.peer, edge]))
    const own = measuredBy(self, orderOf(0))
    for (const peer of own)
      if (!watched.has(peer))
        watched.set(peer, { looks: 0, alive: 0, triedAt: Number.NEGATIVE_INFINITY, since: now })
    for (const [peer, one] of watched) {
      one.looks++
      if (edges.has(peer)) one.alive++
      if (!own.includes(peer) && now > one.since + dayMs) watched.delete(peer)
    }
    const [next] = own.toSorted((a, b) => watched.get(a)!.triedAt - watched.get(b)!.triedAt)
    const edge = edges.get(next ?? '')
    if (edge === undefined || now < watched.get(edge.peer)!.triedAt + repeatMs) return
    const one = watched.get(edge.peer)!
    one.triedAt = now - repeatMs + retryMs
    if (!(await isOffered(edge.peer))) return
    await measure(edge)
    one.triedAt = now
  }
  const onError = (err: unknown): void => {
    if (!isFault(err) && !stopped.signal.aborted) log.error({ err }, 'measuring a machine failed')
  }
  const stop = startInterval(turnMs, turn, onError)
  stack.defer(() => {
    stop()
    stopped.abort()
  })
  return createReader(network, orderOf)
}

/** Edges in the order of today, or of some days ago. */
function createOrder(network: Pick<Network, 'members'>): (daysAgo: number) => readonly PeerId[] {
  const orders = new LRUCache<number, readonly PeerId[]>({ max: 2, ttl: orderMs })
  return daysAgo => {
    const day = Math.floor(dateOf(realClock.now()) / dayMs) - daysAgo
    const known = orders.get(day)
    if (known !== undefined) return known
    const peers = network.members().map(({ peer }) => peer)
    const order = measuringOrder(peers, day)
    orders.set(day, order)
    return order
  }
}

function createReader(
  network: Network,
  orderOf: ReturnType<typeof createOrder>,
): ReturnType<typeof startMeasuring> {
  const known = new LRUCache<PeerId, Promise<MeasuredMachine | undefined>>({ max: readMax, ttl: readMs })
  const read = async (machine: PeerId): Promise<MeasuredMachine | undefined> => {
    const measurers = new Set([0, 1].flatMap(daysAgo => measurersOf(machine, orderOf(daysAgo))))
    const found = await network.overlay.records.get(measurementKey(machine))
    const valid = found.filter(({ publisher }) => measurers.has(publisher))
    return summaryOf(
      valid.map(({ value, sequence }) => ({ ...decodeMeasurement(value), at: sequence })),
      dateOf(realClock.now()),
    )
  }
  return machine => {
    const before = known.get(machine)
    if (before !== undefined) return before
    const measured = read(machine)
    known.set(machine, measured)
    return measured
  }
}
