// How fast all edges learn of a service, and what that costs: the real `GossipQueue` of each edge, with random delays.

import { assert } from '../../base/fault.ts'
import { Heap } from '../../base/heap.ts'
import { integerBelow, type Random, sample, seededRandom } from '../../base/random.ts'
import { GossipQueue, spreading } from '../../features/discovery/service/gossip-queue.ts'

export interface SpreadingOptions {
  readonly seed: number
  readonly edges: number
  readonly services: number
  /** Share of the services replaced each minute. */
  readonly churnPerMinute: number
  readonly seconds: number
}

export interface SpreadingResult {
  /** Number of registrations and withdrawals. */
  readonly changes: number
  /** Time until 99 % of the edges know a change: median and maximum. */
  readonly medianMs: number
  readonly longestMs: number
  /** Share of (change, edge) pairs that were never delivered, and are left to the P-Grid. */
  readonly missed: number
  readonly messagesPerEdgeAndS: number
  readonly changesPerMessage: number
}

/** One way between two edges: 5 to 150 ms. */
const delayMs = (random: Random): number => 5 + 145 * random.next()
/** A proxy renews each registration after 8 minutes. */
const renewalMs = 8 * 60_000

interface Edge {
  readonly news: GossipQueue<number>
  readonly known: Set<number>
  sentAt: number
  isWaiting: boolean
}

export function simulateSpreading(options: SpreadingOptions): SpreadingResult {
  const { seed, edges: edgeCount, services, churnPerMinute, seconds } = options
  assert(edgeCount > 1 && services > 0, 'there are edges and services')
  const random = seededRandom(seed)
  const events = new Heap<() => void>()
  const all = Array.from({ length: edgeCount }, (_, i) => i)
  const edges = all.map((): Edge => {
    return { news: new GossipQueue(), known: new Set(), sentAt: Number.NEGATIVE_INFINITY, isWaiting: false }
  })
  const learned: { readonly at: number; count: number; mostAt: number }[] = []
  let now = 0
  let messages = 0
  let carried = 0
  const flush = (from: number): void => {
    const edge = edges[from]!
    edge.isWaiting = false
    edge.sentAt = now
    const items = edge.news.take()
    // One more than needed, in case the edge draws itself.
    const receivers = sample(random, all, spreading.receivers + 1).filter(one => one !== from)
    for (const to of receivers.slice(0, spreading.receivers)) {
      messages++
      carried += items.length
      events.push(now + delayMs(random), () => {
        for (const item of items) learn(to, item)
      })
    }
    schedule(from)
  }
  const schedule = (index: number): void => {
    const edge = edges[index]!
    if (edge.news.isEmpty || edge.isWaiting) return
    edge.isWaiting = true
    events.push(Math.max(now, edge.sentAt + spreading.intervalMs), () => flush(index))
  }
  const learn = (index: number, item: number): void => {
    const edge = edges[index]!
    if (edge.known.has(item)) return
    edge.known.add(item)
    const change = learned[item]!
    if (++change.count === Math.ceil(0.99 * edgeCount)) change.mostAt = now
    edge.news.add(item)
    schedule(index)
  }
  // A replaced service is a withdrawal and a registration.
  const changesPerMs = services * ((2 * churnPerMinute) / 60_000 + 1 / renewalMs)
  for (let at = 0; at < 1000 * seconds; at += -Math.log(1 - random.next()) / changesPerMs) {
    const item = learned.push({ at, count: 0, mostAt: Number.POSITIVE_INFINITY }) - 1
    events.push(at, () => learn(integerBelow(random, edgeCount), item))
  }
  for (let next = events.pop(); next !== undefined; next = events.pop()) {
    now = next.order
    next.item()
  }
  const times = learned.map(({ at, mostAt }) => mostAt - at).sort((a, b) => a - b)
  const reached = learned.reduce((sum, { count }) => sum + count, 0)
  return {
    changes: learned.length,
    medianMs: times[times.length >> 1]!,
    longestMs: times.at(-1)!,
    missed: 1 - reached / (learned.length * edgeCount),
    messagesPerEdgeAndS: messages / edgeCount / (now / 1000),
    changesPerMessage: carried / messages,
  }
}
