// Connections that machines behind routers keep open to this edge, each for one request to a service at a time.
//
// The newest is used first: a machine that lost its network leaves old ones behind, which nobody closes.

export interface Waiting {
  destroy(): unknown
}

/** A browser uses six connections at a time; a machine opens another one when one is used. */
const perNameMax = 16
/** A machine replaces an unused connection before this time has passed. */
const unusedMs = 60_000

interface Entry<Connection> {
  readonly connection: Connection
  readonly cancel: () => void
}

export class TunnelConnections<Connection extends Waiting> {
  readonly #names = new Map<string, Entry<Connection>[]>()
  readonly #takers = new Map<string, ((connection: Connection) => void)[]>()
  readonly #after: (delayMs: number, action: () => void) => () => void

  constructor(after: (delayMs: number, action: () => void) => () => void) {
    this.#after = after
  }

  has(name: string): boolean {
    return this.#names.has(name)
  }

  /** Counts the names that have a connection. */
  get size(): number {
    return this.#names.size
  }

  add(name: string, connection: Connection): void {
    const taker = this.#takers.get(name)?.shift()
    if (taker !== undefined) {
      taker(connection)
      return
    }
    const entries = this.#names.getOrInsert(name, [])
    const cancel = this.#after(unusedMs, () => {
      this.remove(name, connection)
      connection.destroy()
    })
    entries.push({ connection, cancel })
    if (entries.length > perNameMax) {
      const [oldest] = entries
      this.remove(name, oldest!.connection)
      oldest!.connection.destroy()
    }
  }

  /** Returns false if the connection was taken or removed before. */
  remove(name: string, connection: Connection): boolean {
    const entries = this.#names.get(name) ?? []
    const at = entries.findIndex(entry => entry.connection === connection)
    if (at === -1) return false
    entries.splice(at, 1)[0]!.cancel()
    if (entries.length === 0) this.#names.delete(name)
    return true
  }

  /** Waits for one if there is none now; undefined after `waitMs`. */
  take(name: string, waitMs: number): Promise<Connection | undefined> {
    const newest = this.#names.get(name)?.at(-1)
    if (newest !== undefined) {
      this.remove(name, newest.connection)
      return Promise.resolve(newest.connection)
    }
    return new Promise(resolve => {
      const takers = this.#takers.getOrInsert(name, [])
      const taker = (connection: Connection | undefined): void => {
        cancel()
        const at = takers.indexOf(taker)
        if (at !== -1) takers.splice(at, 1)
        if (takers.length === 0 && this.#takers.get(name) === takers) this.#takers.delete(name)
        resolve(connection)
      }
      const cancel = this.#after(waitMs, () => taker(undefined))
      takers.push(taker)
    })
  }
}
