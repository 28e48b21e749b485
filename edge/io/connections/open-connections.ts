// The open connections of a server: their number, their time limits, and their end.

import {
  ConnectionLimiter,
  type ConnectionLimits,
  type LimitedConnection,
} from '../../../base/io/connection-limits.ts'
import type { ServerContext } from '../client-limits.ts'
import type { HttpLimits } from '../http-limits.ts'
import type { HttpConnection } from './client-socket.ts'

export interface OpenConnection extends HttpConnection, LimitedConnection {}

/** Idle time that a connection gets even on a crowded server: longer than most pauses between two pages. */
const crowdedKeepAliveMs = 15_000

export class OpenConnections {
  readonly #context: ServerContext
  readonly #limiter: ConnectionLimiter
  readonly #all = new Set<OpenConnection>()
  /** Connections that were asked to close to make room. */
  readonly #leaving = new Set<OpenConnection>()
  #isScheduled = false
  #onEmpty: (() => void) | undefined

  constructor(context: ServerContext) {
    const { limits, meter } = context
    this.#context = context
    this.#limiter = new ConnectionLimiter(
      connectionLimits(limits),
      {
        displaced: () => meter.count('http.displaced'),
        refused: () => meter.count('http.refused'),
      },
      context.connections,
    )
  }

  /** False if there are too many, and it was closed. */
  add(connection: OpenConnection): boolean {
    if (!this.#limiter.add(connection)) return false
    this.#all.add(connection)
    this.#schedule()
    return true
  }

  remove(connection: OpenConnection): void {
    this.#limiter.remove(connection)
    this.#all.delete(connection)
    this.#leaving.delete(connection)
    if (this.#all.size === 0) this.#onEmpty?.()
  }

  /** Applies the changed limits of the server. */
  refreshLimits(): void {
    this.#limiter.setLimits(connectionLimits(this.#context.limits))
  }

  /** Lets responses in progress finish, and closes the rest after `deadlineMs`. */
  async close(deadlineMs: number): Promise<void> {
    const closeAll = (): void => {
      for (const connection of this.#all) connection.destroy()
    }
    if (deadlineMs <= 0) closeAll()
    else for (const connection of this.#all) connection.drain()
    const cancel = this.#context.clock.after(deadlineMs, closeAll)
    if (this.#all.size > 0)
      await new Promise<void>(resolve => {
        this.#onEmpty = resolve
      })
    cancel()
  }

  /** Time limits are checked only while there are connections, so that an idle edge is not woken. */
  #schedule(): void {
    if (this.#isScheduled || this.#all.size === 0) return
    this.#isScheduled = true
    this.#context.clock.after(intervalMs(this.#context.limits), () => {
      this.#isScheduled = false
      const now = this.#context.clock.now()
      for (const connection of this.#all) connection.checkTimeouts(now)
      this.#closeIdlest(now)
      this.#schedule()
    })
  }

  /** Spares load balancers, which rely on the configured timeout. */
  #closeIdlest(now: number): void {
    const excess = this.#limiter.count - this.#leaving.size - this.#context.limits.connectionsCrowded
    if (excess <= 0) return
    const idle = [...this.#all.difference(this.#leaving)].filter(
      one => !one.hasManyClients && now - (one.idleSince ?? now) > crowdedKeepAliveMs,
    )
    for (const connection of idle.sort((a, b) => a.idleSince! - b.idleSince!).slice(0, excess)) {
      this.#leaving.add(connection)
      connection.drain()
    }
  }
}

function connectionLimits(limits: HttpLimits): ConnectionLimits {
  return { ...limits, connectionsPerNetworkMax: limits.connectionsPerClientMax }
}

function intervalMs(limits: HttpLimits): number {
  const { headTimeoutMs, keepAliveMs, idleTimeoutMs, answerTimeoutMs, lingerMs } = limits
  const shortest = Math.min(headTimeoutMs, keepAliveMs, idleTimeoutMs, answerTimeoutMs, lingerMs)
  return Math.max(20, Math.min(1_000, shortest / 4))
}
