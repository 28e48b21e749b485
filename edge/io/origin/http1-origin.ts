// The HTTP/1.1 client for origins: a pool of connections, each with one request at a time.
//
// The number of connections is limited in proxy/request-slots.ts, which knows long responses. Requests are sent at the
// end of a turn of the event loop. By then the edge has read what was waiting on its unused connections: a connection
// that the origin has closed, or on which it has sent anything, is no longer in the pool.
//
// The origin may still close a connection while a request is on its way. A request that cannot be repeated therefore
// takes only a connection that is far from the end of its idle time (idle-timeout.ts), or else a new one.
//
// A TLS handshake costs both sides more CPU time than a request. So only one begins in a turn of the event loop, and a
// burst to a near origin mostly reuses the first connections. An idle loop turns at once, so nothing waits for long.
//
// Some servers, such as Python's HTTPServer, have a worker for each connection, so idle connections block other
// clients. Once an origin has had no free worker (accept-check.ts), all edges give their connections back quickly.

import { requestHead } from '../../http1/request-head.ts'
import type { OriginFailure, OriginRequest, Outcome } from '../../proxy/origin-messages.ts'
import { cancellationOf } from '../../semantics/cancellation.ts'
import { AcceptCheck } from './accept-check.ts'
import { fullOriginListeners, wasFull } from './full-origins.ts'
import { briefIdleMs, IdleTimeout } from './idle-timeout.ts'
import { OriginConnection, type Pool } from './origin-connection.ts'
import type { Connector } from './origin-connector.ts'
import { OriginExchange, type Timeouts } from './origin-exchange.ts'

const closing: OriginFailure = { failure: 'down', what: 'the edge has closed its connections to it' }
/** Limits for a connection to a full origin. A busy site would run out of ports if it reused none. */
const whileFull = { idleMs: 20, ageMs: 500 }
/** In a busy thread, all waiting requests get a connection after this time. */
const postponedMsMax = 100

/** Idle connections in all pools of a thread. Above the limit, the largest pool loses its oldest. */
export const unusedMax = 1024
let unusedCount = 0
/** Pools with open connections. */
const pools = new Set<Http1Origin>()

export class Http1Origin implements Pool {
  readonly idleTimeout = new IdleTimeout()
  readonly #connector: Connector
  readonly #host: string
  readonly #timeouts: Timeouts
  readonly #all = new Set<OriginConnection>()
  /** Most recently used last. */
  readonly #unused: OriginConnection[] = []
  #unsent: OriginExchange[] = []
  /** When `#unsent` was last empty. */
  #unsentSince = 0
  readonly #id: string
  /** The id in the reports of other edges. */
  readonly #siteId: string
  readonly #check: AcceptCheck | undefined
  /** A relay may pass the check by itself, so the origin must first serve two connections at once. */
  #isUnproven: boolean
  /** Set once the pool is closing. */
  #closed: PromiseWithResolvers<void> | undefined

  static {
    fullOriginListeners.add(({ id }) => {
      for (const pool of pools)
        if (pool.#id === id || pool.#siteId === id) for (const idle of [...pool.#unused]) idle.close()
    })
  }

  constructor(connector: Connector, timeouts: Timeouts) {
    this.#connector = connector
    this.#host = connector.url.host
    this.#timeouts = timeouts
    this.#id = (connector.isDirect ? '' : `${timeouts.site} `) + connector.url.origin
    this.#siteId = `${timeouts.site} ${this.#id}`
    if (!timeouts.isConcurrent && !timeouts.keepsConnections)
      this.#check = new AcceptCheck(connector, this.#id)
    this.#isUnproven = !timeouts.isConcurrent && !connector.isDirect && connector.url.protocol === 'http:'
  }

  request(request: OriginRequest): Promise<Outcome> {
    const cancellation = cancellationOf(request)
    if (cancellation.reason !== undefined) return Promise.reject(cancellation.reason)
    if (this.#closed !== undefined) return Promise.resolve(closing)
    const head = requestHead(request, this.#host)
    if (head === undefined)
      return Promise.resolve({ failure: 'malformed', what: 'the request for it is not valid HTTP' })
    const exchange = new OriginExchange(request, head, cancellation, this.#timeouts)
    if (this.#unsent.push(exchange) === 1) {
      this.#unsentSince = performance.now()
      const checking = this.#connector.addresses.check()
      if (checking === undefined) setImmediate(this.#sendAll)
      else void checking.then(() => setImmediate(this.#sendAll))
    }
    return exchange.outcome
  }

  /** Ends the requests in progress, or with 'finish' lets them finish. */
  close(requests?: 'finish'): Promise<void> {
    this.#closed ??= Promise.withResolvers()
    if (requests !== 'finish') for (const exchange of this.#unsent.splice(0)) exchange.fail(closing)
    for (const connection of [...(requests === 'finish' ? this.#unused : this.#all)])
      connection.close(closing.what)
    this.#reportClosed()
    return this.#closed.promise
  }

  connected(connection: OriginConnection): void {
    const { site } = this.#timeouts
    if (site !== undefined) this.#check?.watch(connection, site, () => this.#isUnproven)
  }

  /** The request that the connection blocks may be that of another program. */
  staysIdle(connection: OriginConnection): void {
    this.#check?.run(connection)
  }

  released(connection: OriginConnection): void {
    if (this.#closed !== undefined) {
      connection.close()
      return
    }
    if (this.#unused.push(connection) > 1) this.#isUnproven = false
    if (++unusedCount <= unusedMax) return
    let largest = this.#unused
    for (const pool of pools) if (pool.#unused.length > largest.length) largest = pool.#unused
    largest[0]!.close()
  }

  removed(connection: OriginConnection, wasStale: boolean): void {
    this.#all.delete(connection)
    const at = this.#unused.indexOf(connection)
    if (at !== -1) this.#takeAt(at)
    if (this.#all.size === 0) pools.delete(this)
    // The others are likely to be dead too, and a request is repeated only once.
    if (wasStale) for (const other of [...this.#unused]) other.close()
    this.#reportClosed()
  }

  idleLimitMs(keepAliveS: number | undefined, ageMs: number, now: number): number {
    const isBrief = keepAliveS === undefined && (this.#timeouts.keepsConnections || this.#isUnproven)
    const ms = isBrief ? briefIdleMs : this.idleTimeout.limitMs(keepAliveS, now)
    if (this.#check === undefined || !(wasFull(this.#id, now) || wasFull(this.#siteId, now))) return ms
    return Math.min(ms, whileFull.idleMs, whileFull.ageMs - ageMs)
  }

  #reportClosed(): void {
    if (this.#all.size === 0 && this.#unsent.length === 0) this.#closed?.resolve()
  }

  readonly #sendAll = (): void => {
    const isPaced = this.#connector.isSecure && performance.now() - this.#unsentSince < postponedMsMax
    const postponed: OriginExchange[] = []
    let hasConnected = false
    for (const exchange of this.#unsent) {
      if (exchange.isOver) continue
      if (isPaced && hasConnected && this.#unused.length === 0) {
        exchange.waitFor()
        postponed.push(exchange)
      } else if (this.#send(exchange) === 'new') hasConnected = true
    }
    this.#unsent = postponed
    if (postponed.length > 0) setImmediate(this.#sendAll)
    this.#reportClosed()
  }

  #send(exchange: OriginExchange): 'new' | 'reused' {
    const name = this.#connector.serverName(exchange.head.host)
    const unused = exchange.isProbe ? undefined : this.#take(name, exchange)
    if (unused !== undefined) unused.send(exchange)
    else {
      pools.add(this)
      this.#all.add(new OriginConnection(this, this.#connector, name, exchange))
    }
    return unused === undefined ? 'new' : 'reused'
  }

  #take(name: string, exchange: OriginExchange): OriginConnection | undefined {
    const unused = this.#unused
    const isLast = unused.at(-1)?.serverName === name
    const at = isLast ? unused.length - 1 : unused.findLastIndex(connection => connection.serverName === name)
    const found = at === -1 ? undefined : unused[at]!
    if (found?.isCurrent?.()) {
      if (this.#canCarry(found, exchange)) return this.#takeAt(at)
      // The oldest connection stays, and shows how long the origin keeps it.
      if (at === 0 && !this.#isUnproven) return undefined
    }
    // The new connection replaces another, also because visitors may choose the name.
    const replaced = found ?? unused[0]
    replaced?.close()
    return undefined
  }

  #canCarry({ hasKeepAlive, releasedAt, openingMs }: OriginConnection, exchange: OriginExchange): boolean {
    if (this.#timeouts.keepsConnections) return true
    const now = performance.now()
    if (exchange.isRepeatable) return !this.idleTimeout.isDue(now - releasedAt, openingMs)
    this.idleTimeout.seenOpen(now - this.#unused[0]!.releasedAt, now)
    return this.idleTimeout.staysOpen(now - releasedAt, openingMs, hasKeepAlive, now)
  }

  #takeAt(at: number): OriginConnection | undefined {
    unusedCount--
    return at === this.#unused.length - 1 ? this.#unused.pop() : this.#unused.splice(at, 1)[0]
  }
}
