// Probes of the route to another edge: TCP handshakes, which its kernel answers, and pings on a connection.

import { once } from 'node:events'
import { connect } from 'node:net'
import type { Connection } from '@libp2p/interface'
import { delay, realClock } from '../../base/io/clock.ts'
import type { Address } from '../peer-address.ts'

interface Pace {
  readonly everyMs: number
  /** A probe that takes this much longer than the fastest has lost a packet. */
  readonly lateMs: number
}

/** TCP repeats a handshake after a second (RFC 6298 §2.1), and data after a round trip and at least 200 ms. */
const paces = { knocks: { everyMs: 200, lateMs: 800 }, pings: { everyMs: 100, lateMs: 300 } }
const probeCount = 16
/** Reached in 89 % of the series if a route loses half its packets one way, and in 0.1 % at 3 % each way. */
const lossyCount = 5
const fastestMsMax = 5000

interface Sent {
  readonly at: number
  tookMs?: number
  /** The longest pause of this thread while the probe was under way. */
  pausedMs: number
}

/** Probes that start one after another. */
export class Series {
  /** Rejects if all probes fail. */
  readonly first: Promise<true>
  readonly #pace: Pace
  readonly #signal: AbortSignal
  readonly #sent: Sent[] = []

  constructor(probe: (signal: AbortSignal) => Promise<unknown>, pace: Pace, signal: AbortSignal) {
    this.#pace = pace
    this.#signal = signal
    const all = Array.from({ length: probeCount }, async (_, i) => {
      // A signal warns about its eleventh listener.
      const stop = AbortSignal.any([signal])
      await this.#wait(i * pace.everyMs, stop)
      stop.throwIfAborted()
      const sent: Sent = { at: realClock.now(), pausedMs: 0 }
      this.#sent.push(sent)
      await probe(stop)
      sent.tookMs = realClock.now() - sent.at
      return true as const
    })
    this.first = Promise.any(all)
    this.first.catch(() => {})
  }

  /**
   * `clean` if the first `cleanCount` answers come without any loss. `resumed` if many are lost only because the first
   * are, as at the end of an outage.
   */
  async quality(cleanCount = probeCount): Promise<'clean' | 'fair' | 'resumed' | 'lossy' | 'silent'> {
    const { everyMs, lateMs } = this.#pace
    for (; !this.#signal.aborted; await this.#wait(everyMs, this.#signal)) {
      const now = realClock.now()
      const fastestMs = Math.min(...this.#sent.flatMap(({ tookMs }) => tookMs ?? []))
      if (fastestMs === Number.POSITIVE_INFINITY) {
        if (now - (this.#sent[0]?.at ?? now) > fastestMsMax) break
        continue
      }
      const excessMs = ({ at, tookMs = now - at }: Sent): number => tookMs - fastestMs - lateMs
      const isLost = (one: Sent): boolean => excessMs(one) > one.pausedMs
      const isTimely = this.#sent.map(one => one.tookMs !== undefined && excessMs(one) <= 0)
      const lostCount = this.#sent.filter(isLost).length
      const lostAtFirstCount = this.#sent.findIndex(one => !isLost(one))
      if (lostCount - lostAtFirstCount >= lossyCount) return 'lossy'
      if (isTimely.length >= cleanCount && isTimely.slice(0, cleanCount).every(Boolean)) return 'clean'
      if (this.#sent.filter(one => one.tookMs !== undefined || isLost(one)).length === probeCount)
        return lostCount < lossyCount ? 'fair' : 'resumed'
    }
    return 'silent'
  }

  async #wait(ms: number, signal: AbortSignal): Promise<void> {
    const dueAt = realClock.now() + ms
    await delay(ms, signal)
    const now = realClock.now()
    for (const one of this.#sent)
      if (one.at + (one.tookMs ?? now) > dueAt)
        one.pausedMs = Math.max(one.pausedMs, now - Math.max(dueAt, one.at))
  }
}

export function knock({ host, port }: Address, signal: AbortSignal): Series {
  const handshake = (stop: AbortSignal) => {
    const socket = connect(port, host).on('error', () => {})
    return once(socket, 'connect', { signal: stop }).finally(() => socket.destroy())
  }
  return new Series(handshake, paces.knocks, signal)
}

export function pingOften(connection: Connection, signal: AbortSignal): Series {
  return new Series(stop => ping(connection, stop), paces.pings, signal)
}

/** The refusal of an unknown protocol is an answer. A second stream of libp2p's ping would abort the connection. */
export async function ping(connection: Connection, signal: AbortSignal): Promise<Connection> {
  const error = await connection.newStream('/inxt/unknown', { signal }).catch(error => error)
  if (error.name === 'UnsupportedProtocolError') return connection
  throw error
}
