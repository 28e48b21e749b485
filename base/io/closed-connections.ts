// Keeps requests off pooled connections that ended while the process was computing.
//
// An agent notices its own timeout and the server's FIN only when the event loop runs. After a long computation, it
// would send the next request on a closed connection.

import type { Agent } from 'node:http'
import { setImmediate } from 'node:timers/promises'

/** Well below the second by which an agent stays under the keep-alive timeout of a server. */
const recentMs = 100

export class ClosedConnections {
  readonly #agents: readonly Agent[]
  #checkedAt = 0
  #check: Promise<void> | undefined

  constructor(agents: readonly Agent[]) {
    this.#agents = agents
  }

  /** Returns a promise to await before a request, unless the pools are empty or were checked recently. */
  drop(): Promise<void> | undefined {
    const now = performance.now()
    if (this.#check !== undefined || now - this.#checkedAt < recentMs) return this.#check
    this.#checkedAt = now
    if (this.#pooled().length > 0) this.#check = this.#dropAfterPoll()
    return this.#check
  }

  async #dropAfterPoll(): Promise<void> {
    // After an I/O callback, the first of these resolves before the event loop polls again.
    await setImmediate()
    await setImmediate()
    for (const socket of this.#pooled()) if (!socket.readable) socket.destroy()
    this.#check = undefined
  }

  #pooled() {
    return this.#agents.flatMap(({ freeSockets }) => Object.values(freeSockets).flatMap(all => all ?? []))
  }
}
