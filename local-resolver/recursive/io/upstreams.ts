// The sockets to all servers that may be asked in one network: name servers, forwarders, and those of the network.
// They are closed when the network or the route changes, which ends look-ups that can get no answer.

import { realClock } from '../../../base/io/clock.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { addressText, parseIpv4 } from '../../../base/ip-address.ts'
import type { DelegationCache } from '../../../resolver/delegation/delegation-cache.ts'
import { allowedServers } from '../../../resolver/delegation/io/allowed-servers.ts'
import { ServerClient } from '../../../resolver/delegation/io/query-server.ts'
import type { ServerTimes } from '../../../resolver/delegation/server-response-times.ts'
import { type Name, rootName } from '../../../resolver/wire/name.ts'
import type { Route } from '../choose-route.ts'
import { translated } from '../dns64.ts'
import { closestDomain } from '../local-domains.ts'
import {
  type ForwardRule,
  forwardersForAll,
  isAddress,
  isAuthentic,
  parseForwarder,
  urlHost,
} from '../parse-forwarders.ts'
import { createForwarderQueries } from '../query-forwarders.ts'
import { createZoneServerQueries, type RecursionOptions, type Upstream } from '../query-zone-servers.ts'
import { hostFinder, type LookUpHost } from './following-forwarders.ts'
import { ForwarderState, type OpenForwarder, openForwarder } from './forwarders.ts'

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
  /** States of the user's forwarders, by their texts. */
  readonly forwarders: Map<string, ForwarderState>
  /** Names that probes are asking for. True if the query has come back to this resolver. */
  readonly probedNames: Map<Name, boolean>
}

interface OpenRule {
  readonly domain: Name
  readonly forwarders: readonly OpenForwarder[]
  readonly upstream: Upstream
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
  /** Forwarders for single domains. */
  readonly rules: readonly OpenRule[]
  /** Finds a host without the forwarders that have host names themselves. */
  readonly lookUp: LookUpHost
  readonly #port: number
  readonly #opened = new Map<string, OpenForwarder>()
  readonly #recursion: Upstream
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
    const others = (): Upstream[] => [
      this.#routes.router,
      upstreamOf([...this.forwarders, ...this.fallbacks].filter(needsNoLookUp)),
    ]
    this.lookUp = hostFinder(this.#recursion, others, () => times.prefersIpv6())
    this.fallbacks = options.fallbacks.map(text => this.#openChosen(text))
    this.forwarders = forwardersForAll(forwards).map(text => this.#openChosen(text))
    this.rules = forwards
      .filter(({ domain }) => domain !== rootName)
      .map(({ domain, forwarders: texts }) => {
        const forwarders = texts.map(text => this.#openChosen(text))
        return { domain, forwarders, upstream: upstreamOf(forwarders) }
      })
    this.routers = link.servers.map(server => this.#openLocal(server))
    this.#routes = {
      first: this.forwarders.length > 0 ? upstreamOf(this.forwarders) : this.#recursion,
      fallback: upstreamOf(this.fallbacks),
      router: upstreamOf(this.routers),
    }
  }

  /** Returns the forwarders that the user has named for a domain of `name`. */
  ruleFor(name: Name): Upstream | undefined {
    return closestDomain(this.rules, name)?.upstream
  }

  /** Returns whether `source` is a forwarder of the user's choice that passes signatures on and cannot be imitated. */
  mayFilter(source: string): boolean {
    const isSource = ({ text, label, state }: OpenForwarder): boolean =>
      label === source && state.defect === undefined && isAuthentic(parseForwarder(text))
    return this.forwarders.some(isSource) || this.fallbacks.some(isSource)
  }

  hasWrongDates(name: Name): boolean {
    const forwarders = closestDomain(this.rules, name)?.forwarders ?? [...this.forwarders, ...this.fallbacks]
    return forwarders.some(({ state }) => state.hasWrongDates)
  }

  of({ kind }: Route): Upstream {
    return this.#routes[kind === 'fallback' || kind === 'router' ? kind : 'first']
  }

  /** The servers may belong to different networks, so the next one is asked if one denies a name. */
  inOrder(servers: readonly string[]): Upstream {
    const forwarders = servers.map(server => this.#openLocal(server))
    return createForwarderQueries(forwarders, this.link.times, realClock, true)
  }

  close(): void {
    this.client.close()
    for (const forwarder of this.#opened.values()) forwarder.close()
  }

  #openChosen(text: string): OpenForwarder {
    const states = this.link.forwarders
    if (!states.has(text)) states.set(text, new ForwarderState())
    return this.#open(text)
  }

  #openLocal(server: string): OpenForwarder {
    const hasOtherPort = this.#port !== 53 && isAddress(server)
    return this.#open(hasOtherPort ? `${urlHost(server)}:${this.#port}` : server)
  }

  #open(text: string): OpenForwarder {
    return this.#opened.getOrInsertComputed(text, () =>
      openForwarder(text, this.lookUp, this.link.forwarders.get(text)),
    )
  }
}

function needsNoLookUp({ text }: OpenForwarder): boolean {
  const target = parseForwarder(text)
  return target.kind === 'file' || isAddress(target.address)
}
