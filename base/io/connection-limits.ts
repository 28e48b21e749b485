// Limits on open connections: one on all of them, which bounds memory, and one for each client network, so that no
// network takes the slots of all others (RFC 7766 §6.2.2, §10).
//
// Beyond a limit, a new connection replaces the one that has been idle for longest, within its own network if that is
// at its limit. Refusing new connections instead would let the first clients hold every slot by doing nothing. Only if
// no connection is idle, the new one is closed.

import type { Socket } from 'node:net'
import { networkOf } from '../ip-address.ts'

export interface ConnectionLimits {
  readonly connectionsMax: number
  readonly connectionsPerNetworkMax: number
  /** IPv4 clients are counted by /24 or by address. IPv6 clients are counted by /56. */
  readonly ipv4Bits: 24 | 32
}

export interface ConnectionLimiterEvents {
  /** Called when an idle connection is closed to make room for a new one. */
  displaced(): void
  /** Called when a new connection is closed because no other was idle. */
  refused(): void
}

export interface LimitedConnection {
  /** Undefined once the client has disconnected. */
  readonly remoteAddress: string | undefined
  /** True for a load balancer, which is exempt from the per-network limit. */
  readonly hasManyClients?: boolean
  /** Undefined while the connection is in use. */
  readonly idleSince: number | undefined
  destroy(): unknown
}

/** The connections of all threads at one port. A thread can displace only its own. */
export interface ConnectionCounts {
  /** Returns the new counts. */
  add(network: string, by: 1 | -1): { readonly all: number; readonly ofNetwork: number }
}

export class ConnectionLimiter {
  readonly #counts: ConnectionCounts | undefined
  #limits: ConnectionLimits
  readonly #events: ConnectionLimiterEvents
  /** Client network of each connection. */
  readonly #all = new Map<LimitedConnection, string>()
  readonly #networks = new Map<string, Set<LimitedConnection>>()
  /** Connections of all threads, when this thread last added or removed one. */
  count = 0

  constructor(limits: ConnectionLimits, events: ConnectionLimiterEvents, counts?: ConnectionCounts) {
    this.#counts = counts
    this.#limits = limits
    this.#events = events
  }

  /** Changes the limits. Existing connections above a lowered limit stay open. */
  setLimits(limits: ConnectionLimits): void {
    this.#limits = limits
  }

  /** Counts `socket` until it closes. Returns false if it was closed instead. */
  admit(socket: Socket, idleSince: () => number | undefined): boolean {
    const { remoteAddress } = socket
    const connection = {
      remoteAddress,
      get idleSince() {
        return idleSince()
      },
      destroy: () => socket.destroy(),
    }
    if (!this.add(connection)) return false
    socket.on('close', () => this.remove(connection))
    return true
  }

  /** Counts `connection` until `remove`. Returns false if it was closed instead. */
  add(connection: LimitedConnection): boolean {
    // The client may have disconnected while waiting in the accept queue.
    if (connection.remoteAddress === undefined) {
      connection.destroy()
      return false
    }
    const { connectionsMax, connectionsPerNetworkMax, ipv4Bits } = this.#limits
    const network = networkOf(connection.remoteAddress, ipv4Bits)
    const neighbours = this.#networks.get(network)
    const { all = this.#all.size + 1, ofNetwork = (neighbours?.size ?? 0) + 1 } =
      this.#counts?.add(network, 1) ?? {}
    const full =
      ofNetwork > connectionsPerNetworkMax && !connection.hasManyClients
        ? (neighbours ?? [])
        : all > connectionsMax && this.#all.keys()
    if (full && !this.#displace(full)) {
      this.#counts?.add(network, -1)
      this.#events.refused()
      connection.destroy()
      return false
    }
    this.count = full ? all - 1 : all
    this.#all.set(connection, network)
    const current = this.#networks.get(network)
    if (current === undefined) this.#networks.set(network, new Set([connection]))
    else current.add(connection)
    return true
  }

  closeAll(): void {
    for (const connection of this.#all.keys()) connection.destroy()
  }

  /** Does nothing for a connection that is not counted. */
  remove(connection: LimitedConnection): void {
    const network = this.#all.get(connection)
    if (network === undefined) return
    this.#all.delete(connection)
    this.count = this.#counts?.add(network, -1).all ?? this.#all.size
    const neighbours = this.#networks.get(network)!
    neighbours.delete(connection)
    if (neighbours.size === 0) this.#networks.delete(network)
  }

  /** Scans all connections, which is still cheaper than accepting one. */
  #displace(connections: Iterable<LimitedConnection>): boolean {
    let idlest: LimitedConnection | undefined
    let since = Number.POSITIVE_INFINITY
    for (const connection of connections) {
      const { idleSince } = connection
      if (idleSince === undefined || idleSince >= since) continue
      idlest = connection
      since = idleSince
    }
    if (idlest === undefined) return false
    idlest.destroy()
    this.remove(idlest)
    this.#events.displaced()
    return true
  }
}
