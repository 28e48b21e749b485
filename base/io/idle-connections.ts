// Enforces the idle time of pooled connections when timers are late.
//
// While a process computes, an agent notices neither its own timeout nor that the server has closed a connection. It
// would send the next request there.

import type { Agent } from 'node:http'
import type { Socket } from 'node:net'

export class IdleConnections {
  readonly #agents: readonly Agent[]
  readonly #idleMs: number
  readonly #releasedAt = new WeakMap<Socket, number>()
  #nextCheckAt = 0

  constructor(agents: readonly Agent[], idleMs: number) {
    this.#agents = agents
    this.#idleMs = idleMs
  }

  release(socket: Socket): void {
    this.#releasedAt.set(socket, performance.now())
  }

  closeExpired(): void {
    const now = performance.now()
    if (now < this.#nextCheckAt) return
    // An edge has connections to many peers, so not every request may scan them.
    this.#nextCheckAt = now + this.#idleMs / 10
    for (const { freeSockets } of this.#agents)
      for (const socket of Object.values(freeSockets).flat())
        if (socket && now - (this.#releasedAt.get(socket) ?? now) > this.#idleMs) socket.destroy()
  }
}
