// Measures machines for hire: how fast they send a large block, and how much of the time they are alive.
//
// Each edge measures a few others (overlay/offers/measurement.ts) and publishes the results, which every edge reads
// that is asked for machines. The block is the one that warms up connections, so every version of an edge has it.

import { LRUCache } from 'lru-cache'
import { isFault } from '../../../base/fault.ts'
import { dayMs } from '../../../base/time-units.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import { warmupBytes, warmupCid } from '../../../content/fetch/connection-warmup.ts'
import type { Draw } from '../../../overlay/daily-draw.ts'
import type { MeasuredMachine } from '../../../overlay/offers/measured-machine.ts'
import {
  decodeMeasurement,
  encodeMeasurement,
  measuredBy,
  measurementKey,
  measurersOf,
  measuringOrder,
  summaryOf,
} from '../../../overlay/offers/measurement.ts'
import { decodeOfferSummary, summaryKey } from '../../../overlay/offers/offer.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'
import type { Host, Peer } from '../../../services/host.ts'

const turnMs = 10_000
/** Three blocks of 1 MiB for each of eight machines in this time are 3.5 kB/s. */
const repeatMs = 2 * 3_600_000
/** Delay after a failure, and for machines without an offer. */
const retryMs = 60_000
const lifeMs = 12 * 3_600_000
const requestMs = 30_000
const blocks = 3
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
export function startMeasuring(host: Host): (machine: PeerId) => Promise<MeasuredMachine | undefined> {
  const { peers, clock } = host
  const { self, records, rttMs } = peers
  const orderOf = createOrder(host)
  const watched = new Map<PeerId, Watched>()
  const stopped = new AbortController()
  const isOffered = async (peer: PeerId): Promise<boolean> => {
    const [offer] = await records.get(summaryKey(peer))
    return offer !== undefined && decodeOfferSummary(offer.value).memoryBytes > 0
  }
  const measure = async (edge: Peer): Promise<void> => {
    const cid = parseCid(warmupCid)
    let bytesPerS = 0
    // Several downloads, because the first opens the connection, and other work may delay any of them.
    for (let i = 0; i < blocks; i++) {
      const signal = AbortSignal.any([stopped.signal, AbortSignal.timeout(requestMs)])
      const startedAt = clock.now()
      const { length } = await peers.download(edge, cid, warmupBytes, signal)
      const tookMs = Math.max(1, clock.now() - startedAt - (rttMs(edge.peer) ?? 0))
      bytesPerS = Math.max(bytesPerS, Math.round((1000 * length) / tookMs))
    }
    const { alive, looks } = watched.get(edge.peer)!
    const uptime = Math.round((1000 * alive) / looks) / 1000
    await records.publish(measurementKey(edge.peer), encodeMeasurement({ bytesPerS, uptime }), lifeMs)
  }
  const turn = async (): Promise<void> => {
    const now = clock.now()
    const edges = new Map(peers.members().map(edge => [edge.peer, edge]))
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
  host.every(turnMs, 'measuring a machine', () =>
    turn().catch(error => {
      if (!isFault(error) && !stopped.signal.aborted) throw error
    }),
  )
  host.stack.defer(() => stopped.abort())
  return createReader(host, orderOf)
}

/** Orders the edges by the draw of today, or by an earlier one. */
function createOrder({ peers }: Host): (daysAgo: number) => readonly PeerId[] {
  const orders = new LRUCache<Draw, readonly PeerId[]>({ max: 2, ttl: orderMs })
  return daysAgo => {
    const draw = peers.draws()[daysAgo]
    if (draw === undefined) return []
    const known = orders.get(draw)
    if (known !== undefined) return known
    const ids = peers.members().map(({ peer }) => peer)
    const order = measuringOrder(ids, draw)
    orders.set(draw, order)
    return order
  }
}

function createReader(
  { peers, date }: Host,
  orderOf: ReturnType<typeof createOrder>,
): ReturnType<typeof startMeasuring> {
  const known = new LRUCache<PeerId, Promise<MeasuredMachine | undefined>>({ max: readMax, ttl: readMs })
  const read = async (machine: PeerId): Promise<MeasuredMachine | undefined> => {
    const measurers = new Set([0, 1].flatMap(daysAgo => measurersOf(machine, orderOf(daysAgo))))
    const found = await peers.records.get(measurementKey(machine))
    const valid = found.filter(({ publisher }) => measurers.has(publisher))
    return summaryOf(
      valid.map(({ value, sequence }) => ({ ...decodeMeasurement(value), at: sequence })),
      date(),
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
