// The time that frames between two peers take on streams, as in `overlay/io/peer-streams.ts`: the first one waits for a
// connection and a stream of its direction and protocol. A connection stays open, and an idle stream is closed.

import { answerRoundTrips, connectionRoundTrips, streamRoundTrips } from '../../overlay/connection-cost.ts'

type Stream = { readyAt: number; usedAt: number }

const idleMs = 120_000
const peersMax = 2 ** 16

export class Connections {
  readonly #pairs = new Set<number>()
  readonly #streams = new Map<number, Stream>()

  /** Returns when a frame arrives that is sent now. `protocol` is a small number. */
  arrivalOf(from: number, to: number, protocol: number, rttMs: number, now: number): number {
    const id = idOf(from, to, protocol)
    const pair = idOf(Math.min(from, to), Math.max(from, to), 0)
    let stream = this.#streams.get(id)
    if (stream === undefined || now - stream.usedAt > idleMs) {
      const roundTrips = streamRoundTrips / 2 + (this.#pairs.has(pair) ? 0 : connectionRoundTrips)
      stream = { readyAt: now + roundTrips * rttMs, usedAt: now }
      this.#streams.set(id, stream)
      this.#pairs.add(pair)
    }
    stream.usedAt = now
    return Math.max(now, stream.readyAt) + rttMs / 2
  }

  /** Returns the number of round trips until the answer to a frame arrives. */
  roundTripsTo(from: number, to: number, protocol: number, now: number): number {
    const stream = this.#streams.get(idOf(from, to, protocol))
    if (stream !== undefined && now - stream.usedAt <= idleMs) return answerRoundTrips
    const isConnected = this.#pairs.has(idOf(Math.min(from, to), Math.max(from, to), 0))
    return answerRoundTrips + streamRoundTrips + (isConnected ? 0 : connectionRoundTrips)
  }
}

function idOf(from: number, to: number, protocol: number): number {
  return (protocol * peersMax + from) * peersMax + to
}
