// A recursor with real sockets that follows the network of this machine. It probes at the start, after each change, and
// when look-ups fail, and then chooses a route.
//
// Names that only the network knows, such as those of a VPN or a log-in page, go to a second recursor. That one
// validates nothing and keeps its answers for seconds, apart from all others.

import { randomInt } from 'node:crypto'
import { Fault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { startInterval } from '../../../base/io/interval.ts'
import type { Log } from '../../../base/io/log.ts'
import { afterThisTurn } from '../../../base/io/yield.ts'
import { isIpAddress } from '../../../base/ip-address.ts'
import { createDelegationCache } from '../../../resolver/delegation/delegation-cache.ts'
import { rootOf } from '../../../resolver/delegation/iterative-lookup.ts'
import { type ServerTime, ServerTimes } from '../../../resolver/delegation/server-response-times.ts'
import type { TrustAnchor } from '../../../resolver/dnssec/verify-signatures.ts'
import { rcodes, types } from '../../../resolver/wire/codes.ts'
import { reasons } from '../../../resolver/wire/extended-dns-error.ts'
import { type Name, nameText, parentOf, parseName, rootName } from '../../../resolver/wire/name.ts'
import { followAnchors } from '../anchor-updates.ts'
import {
  chooseRoute,
  clockProblemOf,
  type Findings,
  portalCheckHosts,
  type Route,
  type RouterUse,
} from '../choose-route.ts'
import { synthesized } from '../dns64.ts'
import {
  closestDomain,
  type LocalDomain,
  type NetworkSource,
  routerDomains,
  type SystemNetwork,
} from '../local-domains.ts'
import {
  type ForwardRule,
  forwardersForAll,
  isLocalAddress,
  isOnThisMachine,
  isPublicForwarder,
  parseForwarder,
} from '../parse-forwarders.ts'
import type { Found, Upstream } from '../query-zone-servers.ts'
import { Recursor, type RecursorOptions, type Resolution, type ResolveOptions } from '../recursor.ts'
import { localResolution } from '../responder.ts'
import { resolveDespiteClock } from '../time-servers.ts'
import { ValidatedAnswers } from '../validated-answer-cache.ts'
import { readAnchorState, writeAnchorState } from './anchor-files.ts'
import { type ForwarderReport, forwarderReports, NetworkProbe } from './probe-network.ts'
import { type Link, type UpstreamOptions, Upstreams } from './upstreams.ts'

export interface NetworkRecursorOptions extends UpstreamOptions {
  readonly routerUse: RouterUse
  readonly anchors: readonly TrustAnchor[]
  /** File that stores trust anchor updates (RFC 5011). */
  readonly anchorFile?: string | undefined
  readonly negativeAnchors: readonly Name[]
  readonly cacheBytesMax: number
  readonly staleMaxS: number
}

export interface Surroundings {
  readonly system: NetworkSource
  readonly log: Log
  /** Called when earlier answers may no longer be valid. */
  readonly onChange: () => void
  readonly onLimited?: RecursorOptions['onLimited']
}

export interface LogIn {
  readonly servers: readonly string[]
  /** In ms since the epoch. */
  readonly until: number
}

/** Cached zone cuts, 1 kB each. */
const cutsMax = 10_000
const checkedEveryMs = 1000
/** After the log-in, the same names have other addresses. */
const directTtlS = 5
const probedAfterMs = { change: 2000, portal: 2000, detour: 30_000, failure: 3000 }
/** Period of frequent probing, because nothing signals a login to the captive portal. */
const portalMs = 10 * 60_000
const domainsMax = 64
const noFindings: Findings = { first: 'works' }

export class NetworkRecursor implements Pick<Recursor, 'resolve' | 'refusal'> {
  readonly store: ValidatedAnswers
  readonly link: Link
  /** False if the user has switched validation off for all names. */
  readonly isValidating: boolean
  readonly #options: NetworkRecursorOptions
  readonly #surroundings: Surroundings
  readonly #usual: Recursor
  readonly #direct: Recursor
  readonly #sources = {
    resolve: (name: Name, type: number, wanted?: ResolveOptions) => this.#usual.resolve(name, type, wanted),
    hasWrongDates: (name: Name) => this.#upstreams.hasWrongDates(name),
    lookUp: (host: string) => this.#upstreams.lookUp(host),
  }
  readonly #needsSignatures: boolean
  #upstreams: Upstreams
  #network: SystemNetwork = { isConnected: true, servers: [], domains: [] }
  #signature = ''
  #findings = noFindings
  #route: Route
  #domains: readonly LocalDomain[] = []
  #portalNames: ReadonlySet<Name> = new Set()
  #logIn: LogIn | null = null
  #clockProblem: string | undefined
  /** The last look-up succeeded, whatever the probe has found. */
  #isWorking = false
  /** Probe counter. Only the latest probe counts. */
  #round = 0
  #probing: Promise<void> | undefined
  #probedAt = 0
  #nextProbeAt = Number.POSITIVE_INFINITY
  #changedAt = 0
  #stop = (): void => {}
  #isClosed = false

  /** Throws Fault `input/invalid` for a forwarder. */
  constructor(options: NetworkRecursorOptions, surroundings: Surroundings) {
    const { roots, anchors, negativeAnchors, staleMaxS, anchorFile } = options
    this.#options = options
    this.#surroundings = surroundings
    this.isValidating = !negativeAnchors.includes(rootName)
    this.#needsSignatures = this.isValidating && anchors.some(({ zone }) => zone === rootName)
    const cuts = createDelegationCache(rootOf(roots), cutsMax, realClock.now)
    this.link = {
      times: new ServerTimes(),
      cuts,
      servers: [],
      nat64: undefined,
      forwarders: new Map(),
      probedNames: new Map(),
    }
    this.#upstreams = this.#openUpstreams()
    this.#route = this.#choose(noFindings)
    this.store = newStore(options.cacheBytesMax)
    const followed = followAnchors(anchors, readAnchorState(anchorFile))
    const common = {
      clock: realClock,
      wallNow: Date.now,
      later: afterThisTurn,
      onLimited: surroundings.onLimited,
    }
    this.#usual = new Recursor({
      ...common,
      store: this.store,
      upstream: this.#ask,
      isSameUpstream: (one, other) => this.#upstreams.ruleFor(one) === this.#upstreams.ruleFor(other),
      mayFilter: source => this.#upstreams.mayFilter(source),
      negativeAnchors,
      staleMaxS,
      anchors: followed.anchors,
      onKeys(zone, set) {
        const changed = followed.observe(zone, set, Date.now())
        if (changed !== undefined) writeAnchorState(anchorFile, changed)
      },
    })
    const serversFor = (name: Name) => closestDomain(this.#domains, name)?.servers ?? this.link.servers
    this.#direct = new Recursor({
      ...common,
      store: newStore(0),
      upstream: (name, ...rest) => this.#upstreams.inOrder(serversFor(name))(name, ...rest),
      isSameUpstream: (one, other) => serversFor(one) === serversFor(other),
      anchors: [],
      negativeAnchors: [],
      staleMaxS: 0,
      ttlMaxS: directTtlS,
    })
  }

  /** Resolves when the network is known. The first probe is still running then. */
  async start(): Promise<void> {
    await this.#check()
    const logBug = (err: unknown): void => this.#logBug(err)
    this.#stop = startInterval(checkedEveryMs, () => this.#check(), logBug)
  }

  close(): void {
    this.#isClosed = true
    this.#round++
    this.#stop()
    this.#upstreams.close()
  }

  /** Returns whether this resolver is testing a forwarder with the name. */
  isProbe(name: Name): boolean {
    return this.link.probedNames.size > 0 && this.link.probedNames.has(name)
  }

  /** `name` is in lower case. */
  resolve(name: Name, type: number, wanted?: ResolveOptions): Promise<Resolution> {
    const { nat64, probedNames } = this.link
    if (this.isProbe(name)) {
      probedNames.set(name, true)
      return Promise.resolve(localResolution(rcodes.REFUSED, [], { ttlS: 0, source: 'a loop of forwarders' }))
    }
    if (this.#isDirect(name, type) && !this.#asksBack(name, wanted?.client))
      return this.#direct.resolve(name, type, wanted)
    const resolving = resolveDespiteClock(this.#sources, name, type, wanted)
    if (nat64 === undefined || type !== types.AAAA || wanted?.checksDisabled === true) return resolving
    return resolving.then(async ipv6 => {
      if (ipv6.rcode !== rcodes.NOERROR || ipv6.answers.at(-1)?.type === types.AAAA) return ipv6
      return synthesized(nat64, await resolveDespiteClock(this.#sources, name, types.A, wanted)) ?? ipv6
    })
  }

  refusal(name: Name, type: number, client: string): Resolution | undefined {
    const usual = this.#usual.refusal(name, type, client)
    const direct = this.#direct.refusal(name, type, client)
    if (usual === undefined && direct === undefined) return undefined
    return this.#isDirect(name, type) && !this.#asksBack(name, client) ? direct : usual
  }

  /** Returns whether `name` may have a private address. During a log-in, every name may. */
  isLocal(name: Name, client?: string): boolean {
    return this.#logIn === null ? this.belongsToNetwork(name, client) : !this.#asksBack(name, client)
  }

  belongsToNetwork(name: Name, client?: string): boolean {
    if (this.#asksBack(name, client)) return false
    return this.#portalNames.has(name) || closestDomain(this.#domains, name) !== undefined
  }

  /** Returns whether the name may go to a forwarder on the Internet that the user has not named for its domain. */
  asksPublicForwarder(name: Name, client: string): boolean {
    if (this.isLocal(name, client) || this.#upstreams.ruleFor(name) !== undefined) return false
    const { kind } = this.#route
    if (kind === 'router' || kind === 'unvalidated') return false
    return this.#upstreams[kind === 'fallback' ? 'fallbacks' : 'forwarders'].some(({ text }) =>
      isPublicForwarder(text),
    )
  }

  /** Notes whether look-ups work. If this machine or its network is the cause of a failure, the result says so. */
  explain(name: Name, resolution: Resolution): Resolution {
    const { rcode, reason, isCached, isStale } = resolution
    if (rcode !== rcodes.SERVFAIL) {
      if (resolution.security === 'bogus' || rcode === rcodes.REFUSED) return resolution
      if (isCached || isStale || (this.#isWorking && this.#clockProblem === undefined)) return resolution
      if (this.isLocal(name) || this.#upstreams.ruleFor(name) !== undefined) return resolution
      this.#isWorking = true
      this.#clockProblem = undefined
      return resolution
    }
    this.#isWorking = false
    this.#clockProblem = clockProblemOf(resolution) ?? this.#clockProblem
    this.#suspect()
    // A silent network does not explain a wrong signature.
    const isRelated = this.#findings.first !== 'silent' || reason?.code === reasons.noReachableAuthority
    const problem = clockProblemOf(resolution) ?? (isRelated ? this.#route.problem : undefined)
    if (problem === undefined || reason === undefined || reason.text === problem) return resolution
    const text = problem.includes(reason.text) ? problem : `${problem} (${reason.text})`
    return { ...resolution, reason: { code: reason.code, text } }
  }

  flush(matches: (name: Name) => boolean): number {
    return this.#usual.flush(matches) + this.#direct.flush(matches)
  }

  /** Trusts the network's servers for some minutes; 0 cancels that. Throws Fault `net/unreachable`. */
  logIn(minutes: number): LogIn | null {
    const { servers } = this.link
    if (minutes > 0 && servers.length === 0) {
      const hint = 'Is it connected?'
      throw new Fault('net/unreachable', 'This machine knows no DNS server of its network.', { hint })
    }
    this.#setLogIn(minutes > 0 ? { servers, until: Date.now() + minutes * 60_000 } : null)
    return this.#logIn
  }

  /**
   * Tests other forwarders without using them, or by default the present ones and the fallbacks. Throws Fault
   * `input/invalid`.
   */
  async testForwarders(forwards?: readonly ForwardRule[]): Promise<ForwarderReport[]> {
    const options = forwards === undefined ? this.#options : { ...this.#options, forwards, fallbacks: [] }
    const link = forwards === undefined ? this.link : { ...this.link, forwarders: new Map() }
    const probe = new NetworkProbe(new Upstreams(options, link, () => {}), this.#needsSignatures)
    return probe.testForwarders().finally(() => void probe.close())
  }

  /** Beside a forwarder, the root servers are only one of several ways to find its host, so they are left out. */
  lastServers(countMax: number): ServerTime[] {
    const { roots, forwarders } = this.#upstreams
    const hidden = forwarders.length === 0 ? [] : roots.filter(root => !this.link.forwarders.has(root))
    const servers = this.link.times.read(countMax + hidden.length)
    return servers.filter(({ server }) => !hidden.includes(server)).slice(0, countMax)
  }

  status() {
    const route = this.#isWorking && this.#route.kind === 'none' ? this.#choose(noFindings) : this.#route
    const problem = this.#logIn === null ? (this.#clockProblem ?? route.problem ?? null) : null
    const localDomains = this.#domains
      .filter(({ domain }) => !routerDomains.includes(domain) || domain === routerDomains[0])
      .map(({ domain, servers }) => ({ domain: nameText(domain).slice(0, -1), servers }))
    const { kind, offersLogIn = false } = route
    const text =
      this.#logIn !== null
        ? `For the log-in page of this network, names are resolved by ${this.#logIn.servers.join(', ')} unvalidated.`
        : problem === null
          ? route.text
          : `Names cannot be looked up, because ${problem}.`
    const forwarders = forwarderReports(this.#upstreams)
    return { route: { kind, text, offersLogIn, localDomains }, forwarders, problem, logIn: this.#logIn }
  }

  /** A router may forward to this resolver what it does not know. Its own questions must not go back to it. */
  #asksBack(name: Name, client = ''): boolean {
    return (
      this.link.servers.includes(client) &&
      closestDomain(this.#domains, name)?.servers.includes(client) === true
    )
  }

  #isDirect(name: Name, type: number): boolean {
    const domain = closestDomain(this.#domains, name)
    const isAll = this.#logIn !== null || this.#route.kind === 'unvalidated'
    if (!isAll && domain === undefined && !this.#portalNames.has(name)) return false
    if (this.#upstreams.ruleFor(name) !== undefined) return false
    if (isAll || domain?.isVpn === true) return true
    // A network cannot override a name that is known to be signed.
    const known = this.store.get(name, type)
    return known?.security !== 'secure' || known.sets.length === 0
  }

  /** A look-up that fails because the route has changed is repeated on the new one. */
  readonly #ask: Upstream = (name, type, endsAt, avoided, signal) => {
    const used = this.#upstreams
    const { problem } = this.#route
    const rule = used.ruleFor(name)
    // A captive portal or a router that intercepts DNS must not fill the cache.
    const { first, router, portalHosts } = this.#findings
    const isImitated = first === 'redirected' && (router === 'unsigned' || portalHosts !== undefined)
    if (!rule && problem !== undefined && this.#needsSignatures && isImitated) return Promise.resolve(problem)
    const retry = async (why: string): Promise<Found | string> => {
      if (!rule && problem === undefined) await this.#suspect()
      return used === this.#upstreams || this.#isClosed ? why : this.#ask(name, type, endsAt, avoided, signal)
    }
    const upstream = rule ?? used.of(this.#route)
    return upstream(name, type, endsAt, avoided, signal).then(found =>
      typeof found === 'string' && !signal?.aborted ? retry(found) : found,
    )
  }

  #suspect(): Promise<void> | undefined {
    const isDue = this.#probing === undefined && realClock.now() - this.#probedAt > probedAfterMs.failure
    if (isDue && !this.#isClosed) this.#probe()
    return this.#probing
  }

  async #check(): Promise<void> {
    if (this.#logIn !== null && this.#logIn.until <= Date.now()) this.#setLogIn(null)
    const isChanged = await this.#readNetwork(false)
    const isDue = this.#probing === undefined && realClock.now() >= this.#nextProbeAt
    if ((isChanged || isDue) && !this.#isClosed) this.#probe(!isChanged)
  }

  /** Returns whether the network has changed. With `isThorough`, an unchanged signature is not enough. */
  async #readNetwork(isThorough: boolean): Promise<boolean> {
    const { system } = this.#surroundings
    const signature = await system.signature()
    if (signature === this.#signature && !isThorough) return false
    const network = await system.read()
    const isSame = signature === this.#signature && JSON.stringify(network) === JSON.stringify(this.#network)
    if (isSame || this.#isClosed) return false
    // Another network does not get the trust that the user gave to the last one. Many have the same DNS address.
    this.#setLogIn(null)
    this.#signature = signature
    this.#network = network
    this.#changedAt = realClock.now()
    this.link.servers = network.servers
    this.link.nat64 = undefined
    this.link.times.clear()
    this.#findings = noFindings
    this.#route = this.#choose(noFindings)
    this.#portalNames = new Set()
    this.#setDomains(network.domains.filter(({ isVpn, domain }) => isVpn || routerDomains.includes(domain)))
    this.#restart()
    return true
  }

  #probe(readsNetwork = true): void {
    const round = ++this.#round
    const run = async (): Promise<void> => {
      if (readsNetwork) await this.#readNetwork(true)
      if (round !== this.#round) return
      const { nat64 } = this.link
      const probe = new NetworkProbe(this.#openUpstreams(), this.#needsSignatures)
      const apply = (findings: Findings): void => {
        if (round === this.#round) this.#apply(findings, nat64 !== this.link.nat64)
      }
      apply(await probe.run(apply).finally(() => void probe.close()))
    }
    this.#probing = run()
      .catch(error => this.#logBug(error))
      .finally(() => {
        if (round !== this.#round) return
        this.#probing = undefined
        this.#probedAt = realClock.now()
      })
  }

  #apply(findings: Findings, isOtherLink: boolean): void {
    const before = this.#route
    const route = this.#choose(findings)
    const isChanged =
      route.text !== before.text || findings.portalHosts?.join() !== this.#findings.portalHosts?.join()
    this.#findings = findings
    this.#route = route
    const now = realClock.now()
    const sinceMs = now - this.#changedAt
    // A system may learn its DNS servers a moment after its address.
    if (sinceMs < probedAfterMs.change) this.#nextProbeAt = now + probedAfterMs.change
    else if (findings.first === 'works') this.#nextProbeAt = Number.POSITIVE_INFINITY
    else if (findings.portalHosts !== undefined && sinceMs < portalMs)
      this.#nextProbeAt = now + probedAfterMs.portal
    else this.#nextProbeAt = now + probedAfterMs.detour
    if (isChanged) {
      this.#isWorking = false
      this.#surroundings.log.warn(route.text)
      if (before.kind === 'none' && route.kind !== 'none') this.#setLogIn(null)
    }
    // Without a route, the look-ups that are running may still succeed.
    if ((isChanged && (route.kind !== 'none' || findings.first === 'redirected')) || isOtherLink)
      this.#restart()
    this.#admitLocalNames(this.#round).catch(error => this.#logBug(error))
  }

  /** Keeps search domains and captive portals from shadowing a name that is signed in the public DNS. */
  async #admitLocalNames(round: number): Promise<void> {
    const { portalHosts, router } = this.#findings
    const isStopped = this.#route.kind === 'none' || this.#route.kind === 'unvalidated'
    const isFree = async (name: Name): Promise<boolean> => {
      const found = isStopped ? undefined : await this.#usual.resolve(name, types.A)
      // Many companies delegate their domain to servers that the public cannot reach.
      if (found === undefined || found.reason?.code === reasons.noReachableAuthority)
        return parentOf(name) !== rootName
      if (found.reason?.code === reasons.filtered) return false
      return found.security === 'insecure' || found.rcode === rcodes.NXDOMAIN
    }
    const announced = this.#network.domains.slice(0, domainsMax)
    const hosts = (portalHosts ?? []).filter(host => !isIpAddress(host)).map(parseName)
    const admitted = await Promise.all(
      announced.map(({ domain, isVpn }) => isVpn || routerDomains.includes(domain) || isFree(domain)),
    )
    const free = await Promise.all(hosts.map(isFree))
    if (round !== this.#round) return
    const checkHosts =
      isStopped && (portalHosts !== undefined || router === 'unsigned') ? portalCheckHosts : []
    const before = JSON.stringify([this.#domains, [...this.#portalNames]])
    this.#portalNames = new Set([...hosts.filter((_, i) => free[i]), ...checkHosts.map(parseName)])
    this.#setDomains(announced.filter((_, i) => admitted[i]))
    if (before !== JSON.stringify([this.#domains, [...this.#portalNames]])) this.#surroundings.onChange()
  }

  #setDomains(announced: readonly LocalDomain[]): void {
    // A public resolver does not know the names of this network, and should not learn them.
    const typed = forwardersForAll(this.#options.forwards).filter(isNear)
    // A forwarder on this machine, such as unbound, rarely knows them.
    const routers = typed.map(parseForwarder).every(isOnThisMachine)
      ? this.#network.servers.filter(isNear)
      : []
    const servers = [...typed, ...routers]
    const usual = servers.length === 0 ? [] : routerDomains.map(domain => ({ domain, servers, isVpn: false }))
    this.#domains = [
      ...announced,
      ...usual.filter(({ domain }) => !announced.some(one => one.domain === domain)),
    ]
  }

  #setLogIn(logIn: LogIn | null): void {
    if (logIn === this.#logIn) return
    this.#logIn = logIn
    this.#direct.flush(() => true)
    this.#surroundings.onChange()
    this.#surroundings.log.warn(this.status().route.text)
  }

  #restart(): void {
    const before = this.#upstreams
    this.#upstreams = this.#openUpstreams()
    before.close()
    this.#usual.forgetFailures()
    this.#direct.flush(() => true)
    this.#surroundings.onChange()
  }

  #openUpstreams(): Upstreams {
    return new Upstreams(this.#options, this.link, (zone, ds) => this.#usual.expectKeys(zone, ds))
  }

  #choose(findings: Findings): Route {
    const { routerUse } = this.#options
    const { servers: routers, isConnected } = this.#network
    const forwarders = this.#upstreams.forwarders.map(({ label, state }) => ({
      label,
      problem: state.problem,
    }))
    const fallbacks = this.#upstreams.fallbacks.map(({ label }) => label)
    const { isValidating } = this
    return chooseRoute(findings, { forwarders, fallbacks, routers, routerUse, isConnected, isValidating })
  }

  #logBug(err: unknown): void {
    this.#surroundings.log.error({ err }, 'following the network failed because of a bug')
  }
}

/** Returns whether `server` is a file, or takes plain DNS at a private address. */
function isNear(server: string): boolean {
  const target = parseForwarder(server)
  return target.kind === 'file' || (target.kind === 'udp' && isLocalAddress(target.address))
}

function newStore(bytesMax: number): ValidatedAnswers {
  return new ValidatedAnswers(bytesMax, [randomInt(2 ** 32), randomInt(2 ** 32)])
}
