// The machines that have tunnels to this edge, each with its own connections.

import type { Duplex } from 'node:stream'
import type { Clock } from '../../../base/io/clock.ts'
import { inProportion } from '../../../resolver/selection/distance-bands.ts'
import type { Instance } from './instance.ts'
import { TunnelConnections } from './tunnel-connections.ts'
import { exchangeHeartbeats } from './tunnel-heartbeat.ts'

type Machine = Pick<Instance, 'check' | 'publisher' | 'weight'>

/** The connections since the start of a heartbeat, used or not. */
interface Session<Connection> {
  readonly connections: Set<Connection>
  lastBeat?: number | undefined
}

/** The check contains the name of the tunnel. */
export const poolOf = ({ check, publisher }: Machine): string => `${check} ${publisher}`

export class TunnelMachines<Connection extends Duplex> {
  readonly #sessions = new Map<string, Session<Connection>>()
  readonly #waiting: TunnelConnections<Connection>
  readonly #after: Clock['after']
  #turn = 0

  constructor(after: Clock['after']) {
    this.#after = after
    this.#waiting = new TunnelConnections(after)
  }

  sessionOf(machine: Machine): Session<Connection> | undefined {
    return this.#sessions.get(poolOf(machine))
  }

  /** Chooses by weight. If none is connected, the request waits for one that may be reconnecting. */
  choose<One extends Machine>(machines: readonly One[]): One | undefined {
    const connected = machines.filter(one => this.sessionOf(one))
    return inProportion([connected], this.#turn++, 1, one => Math.max(one.weight, 0.01))[0] ?? machines[0]
  }

  take(machine: Machine, waitMs: number): Promise<Connection | undefined> {
    return this.#waiting.take(poolOf(machine), waitMs)
  }

  add(machine: Machine, connection: Connection): void {
    const pool = poolOf(machine)
    const session = this.#sessions.get(pool)
    if (session === undefined) return void connection.destroy()
    session.connections.add(connection)
    connection.once('close', () => {
      this.#waiting.remove(pool, connection)
      session.connections.delete(connection)
    })
    connection.once('end', () => this.#waiting.remove(pool, connection) && connection.destroy())
    this.#waiting.add(pool, connection)
  }

  /** Starts a session that ends with its heartbeat. With `keepsUsed`, a client such as ssh can outlast an outage. */
  addHeartbeat(machine: Machine, heartbeat: Connection, keepsUsed: boolean): void {
    const pool = poolOf(machine)
    const session: Session<Connection> = { connections: new Set() }
    heartbeat.on('data', (bytes: Uint8Array) => {
      session.lastBeat = bytes.at(-1)
    })
    heartbeat.once('close', () => {
      for (const one of session.connections) if (this.#waiting.remove(pool, one) || !keepsUsed) one.destroy()
      if (this.#sessions.get(pool) === session) this.#sessions.delete(pool)
    })
    this.#sessions.set(pool, session)
    exchangeHeartbeats(heartbeat, this.#after)
  }
}
