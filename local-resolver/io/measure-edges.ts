// Measures the edges of a network from this machine: which ones accept connections, and how near they are.
//
// The time of a TCP handshake with the HTTP port is one round trip, and shows that a browser could connect too. Many
// edges are sampled, and the nearest are kept, so that the work does not grow with the network.

import { connect } from 'node:net'
import { realClock } from '../../base/io/clock.ts'
import { memoize } from '../../base/memoize.ts'
import { type Random, sample } from '../../base/random.ts'

export interface MeasuredEdge {
  readonly address: string
  readonly dnsPort?: number
  readonly httpPort: number
  readonly httpsPort: number
  readonly peerKey?: string | undefined
}

export interface EdgeTime {
  readonly edge: MeasuredEdge
  /** Undefined if the edge did not accept the last connection. */
  readonly rttMs: number | undefined
}

/** Nearest edges kept between rounds; the others are resampled. */
const nearestKept = 12
const sampleMax = 32
/** A dead edge is dropped from answers within this time, as it is by the edges themselves. */
const roundMs = 4_000
const timeoutMs = 1_500
/** Edges per answer. The nearest respond first, so the first answers need not wait for the others. */
const enough = 4

export function createEdgeTimes(edges: () => readonly MeasuredEdge[], random: Random) {
  let measured: readonly EdgeTime[] = []
  let startedAt = Number.NEGATIVE_INFINITY
  let running: Promise<void> | undefined
  // An edge that has left the registry may still accept connections.
  const registered = memoize(edges, all => new Set(all.map(({ address }) => address)))
  const current = (): EdgeTime[] => measured.filter(({ edge }) => registered().has(edge.address))
  const near = (): EdgeTime[] =>
    current()
      .filter(({ rttMs }) => rttMs !== undefined)
      .sort((a, b) => a.rttMs! - b.rttMs!)
  const round = async (): Promise<void> => {
    const kept = near()
      .slice(0, nearestKept)
      .map(({ edge }) => edge)
    const others = edges().filter(edge => !kept.some(({ address }) => address === edge.address))
    const chosen = [...kept, ...sample(random, others, sampleMax - kept.length)]
    const before = new Map(measured.map(({ edge, rttMs }) => [edge.address, rttMs]))
    const isFirst = before.size === 0
    const found: EdgeTime[] = []
    const knowsEnough = Promise.withResolvers<void>()
    const all = Promise.all(
      chosen.map(async edge => {
        const rttMs = await handshakeMs(edge)
        // This process is busy when it starts, so the first value is often too high.
        const earlier = before.get(edge.address) ?? (rttMs && (await handshakeMs(edge)))
        // One of the two samples may be inflated by load.
        const smoothed = Math.min(rttMs ?? 0, 1.2 * (earlier ?? Number.POSITIVE_INFINITY))
        found.push({ edge, rttMs: rttMs && smoothed })
        if (!isFirst || found.filter(one => one.rttMs !== undefined).length < enough) return
        measured = [...found]
        knowsEnough.resolve()
      }),
    ).then(() => {
      measured = found
      running = undefined
    })
    await (isFirst ? Promise.race([all, knowsEnough.promise]) : all)
  }
  return {
    /** Returns the live edges, the nearest first. It never waits. */
    near,
    all: current,
    /** Measures now, unless it was done a moment ago. Resolves when the nearest edges are known. */
    refresh(): Promise<void> {
      if (running === undefined && (current().length === 0 || realClock.now() - startedAt > roundMs)) {
        startedAt = realClock.now()
        running = round()
      }
      return running ?? Promise.resolve()
    },
  }
}

function handshakeMs({ address, httpPort }: MeasuredEdge): Promise<number | undefined> {
  const startedAt = performance.now()
  const socket = connect({ host: address, port: httpPort, noDelay: true })
  return new Promise(resolve => {
    socket.setTimeout(timeoutMs, () => resolve(undefined))
    socket.once('error', () => resolve(undefined))
    socket.once('connect', () => resolve(performance.now() - startedAt))
  }).finally(() => socket.destroy()) as Promise<number | undefined>
}
