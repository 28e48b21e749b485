// The sockets to all servers that may be asked in one network: name servers, forwarders, and those of the network.
// They are closed when the network or the route changes, which ends the look-ups that wait in vain.

import { isIPv6 } from 'node:net'
import { realClock } from '../../../base/io/clock.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { addressText, parseIpv4 } from '../../../base/ip-address.ts'
import type { DelegationCache } from '../../delegation/delegation-cache.ts'
import { allowedServers } from '../../delegation/io/allowed-servers.ts'
import { ServerClient } from '../../delegation/io/query-server.ts'
import type { ServerTimes } from '../../delegation/server-response-times.ts'
import { type Name, rootName } from '../../wire/name.ts'
import type { Route } from '../choose-route.ts'
import { translated } from '../dns64.ts'
import { closestDomain } from '../local-domains.ts'
import { createForwarderQueries } from '../query-forwarders.ts'
import { createZoneServerQueries, type RecursionOptions, type Upstream } from '../query-zone-servers.ts'
import { hostFinder, type OpenForwarder } from './following-forwarders.ts'
import { openForwarder } from './forwarders.ts'

/** `forwarders` answer for `domain` and all names below. */
export interface ForwardRule {
  readonly domain: Name
  readonly forwarders: readonly string[]
}

export interface UpstreamOptions {
  readonly roots: readonly string[]
  /** All name servers and routers have port 53, except in tests. */
  readonly serverPort: number
  readonly forwards: readonly ForwardRule[]
  /** Forwarders to use if the first choice fails. */
  readonly fallbacks: readonly string[]
}

/** What was learned about the present network. */
export interface Link {
  readonly times: ServerTimes
  readonly cuts: DelegationCache
  /** Addresses of the network's own DNS servers. */
  servers: readonly string[]
  nat64: Uint8Array | undefined
}

const lateMs = 3000

export class Upstreams {
  readonly link: Link
  readonly roots: readonly string[]
  readonly client: ServerClient
  /** Forwarders for all names. */
  readonly forwarders: readonly OpenForwarder[]
  readonly fallbacks: readonly OpenForwarder[]
  readonly routers: readonly OpenForwarder[]
  readonly #port: number
  readonly #opened = new Map<string, OpenForwarder>()
  readonly #recursion: Upstream
  readonly #rules: readonly { readonly domain: Name; readonly upstream: Upstream }[]
  readonly #routes: Readonly<Record<'first' | 'fallback' | 'router', Upstream>>

  /** Throws Fault `input/invalid` for a forwarder. */
  constructor(options: UpstreamOptions, link: Link, onDs: RecursionOptions['onDs']) {
    const { roots, serverPort: port, forwards } = options
    const { times, cuts: cache } = link
    const isAllowed = allowedServers(roots)
    const addressOf = (server: string): string | undefined => {
      const ipv4 = link.nat64 && parseIpv4(server)
      if (!isAllowed(server)) return undefined
      return ipv4 ? addressText(translated(link.nat64!, ipv4)) : server
    }
    this.link = link
    this.roots = roots
    this.#port = port
    this.client = new ServerClient({ port, times, lateMs, addressOf, dnssecOk: true })
    const { exchange } = this.client
    this.#recursion = createZoneServerQueries({
      exchange,
      cache,
      random: realRandom,
      times,
      now: realClock.now,
      onDs,
    })
    const upstreamOf = (forwarders: readonly OpenForwarder[]) =>
      createForwarderQueries(forwarders, times, realClock)
    this.routers = link.servers.map(server => this.#open(server, this.#port))
    this.fallbacks = options.fallbacks.map(text => this.#open(text))
    this.forwarders = forwardersForAll(forwards).map(text => this.#open(text))
    this.#rules = forwards
      .filter(({ domain }) => domain !== rootName)
      .map(({ domain, forwarders }) => ({
        domain,
        upstream: upstreamOf(forwarders.map(text => this.#open(text))),
      }))
    this.#routes = {
      first: this.forwarders.length > 0 ? upstreamOf(this.forwarders) : this.#recursion,
      fallback: upstreamOf(this.fallbacks),
      router: upstreamOf(this.routers),
    }
  }

  /** Returns the forwarders that the user has named for a domain of `name`. */
  ruleFor(name: Name): Upstream | undefined {
    return closestDomain(this.#rules, name)?.upstream
  }

  of({ kind }: Route): Upstream {
    return this.#routes[kind === 'fallback' || kind === 'router' ? kind : 'first']
  }

  /** The servers may belong to different networks, so the next one is asked if one denies a name. */
  inOrder(servers: readonly string[]): Upstream {
    const forwarders = servers.map(server => this.#open(server, this.#port))
    return createForwarderQueries(forwarders, this.link.times, realClock, true)
  }

  close(): void {
    this.client.close()
    for (const forwarder of this.#opened.values()) forwarder.close()
  }

  /** `port` applies if `text` is an address and was not typed by the user. */
  #open(text: string, port = 53): OpenForwarder {
    const isBare = /^[\d.]+$/.test(text) || isIPv6(text)
    const target = port === 53 || !isBare ? text : `${isIPv6(text) ? `[${text}]` : text}:${port}`
    let forwarder = this.#opened.get(target)
    if (forwarder === undefined) {
      const lookUp = hostFinder(
        this.#recursion,
        (...question) => this.#routes.router(...question),
        () => this.link.times.prefersIpv6(),
      )
      this.#opened.set(target, (forwarder = openForwarder(target, lookUp)))
    }
    return forwarder
  }
}

export function forwardersForAll(forwards: readonly ForwardRule[]): readonly string[] {
  return forwards.find(({ domain }) => domain === rootName)?.forwarders ?? []
}
