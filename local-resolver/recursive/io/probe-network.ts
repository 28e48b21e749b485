// Finds out which DNS servers can be reached from this network, whether they pass DNSSEC on, and whether the network
// has a log-in page. While the first choice works, no other server is asked.

import { randomBytes } from 'node:crypto'
import { isIP } from 'node:net'
import { within } from '../../../base/concurrency/within.ts'
import { realClock } from '../../../base/io/clock.ts'
import { createHttpClient } from '../../../base/io/http-client.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { addressText, isPrivateAddress } from '../../../base/ip-address.ts'
import { sample } from '../../../base/random.ts'
import { types } from '../../../resolver/wire/codes.ts'
import { flagBits } from '../../../resolver/wire/header.ts'
import type { Message } from '../../../resolver/wire/message.ts'
import { type Name, nameText, parseName, rootName } from '../../../resolver/wire/name.ts'
import { type Findings, portalCheck, type Reach, withoutDnssec } from '../choose-route.ts'
import { ipv4OnlyName, nat64PrefixOf } from '../dns64.ts'
import { failureIn, type Reply } from '../query-forwarders.ts'
import type { OpenForwarder } from './forwarders.ts'
import type { Upstreams } from './upstreams.ts'

/** Delay before routes other than the first choice are tried. A satellite link needs 0.7 s. */
const headStartMs = 1200
/** How long probes run. A late success causes the route to be chosen again. */
const probeMs = 4000
const othersMs = 1500
/** Per address family. */
const rootsAsked = 3
const redirectsMax = 3

/** The state of one forwarder. */
export interface ForwarderReport {
  /** As the user wrote it; empty for the root servers. */
  readonly forwarder: string
  /** Empty for all names. */
  readonly domain: string
  readonly isFallback: boolean
  readonly problem: string | null
  readonly ms: number | null
}

export function forwarderReports({ forwarders, fallbacks, rules }: Upstreams): ForwarderReport[] {
  const report = ({ text, state }: OpenForwarder, domain = '', isFallback = false): ForwarderReport => {
    return { forwarder: text, domain, isFallback, problem: state.problem ?? null, ms: state.ms ?? null }
  }
  return [
    ...forwarders.map(one => report(one)),
    ...fallbacks.map(one => report(one, '', true)),
    ...rules.flatMap(rule => rule.forwarders.map(one => report(one, nameText(rule.domain).slice(0, -1)))),
  ]
}

export class NetworkProbe {
  readonly #upstreams: Upstreams
  readonly #needsSignatures: boolean
  readonly #running: Promise<unknown>[] = []

  /** The probe closes `upstreams`. `needsSignatures` is false if the root is not validated. */
  constructor(upstreams: Upstreams, needsSignatures: boolean) {
    this.#upstreams = upstreams
    this.#needsSignatures = needsSignatures
  }

  /** `onLate` gets other findings if a server that was too slow for the result answers after all. */
  async run(onLate: (findings: Findings) => void): Promise<Findings> {
    const { forwarders, fallbacks, routers, roots } = this.#upstreams
    const probeFirst = (): Promise<Reach> =>
      this.#best(forwarders.length > 0 ? forwarders.map(one => this.#check(one)) : this.#checkRoots(roots))
    let asking = probeFirst()
    let first = await within(realClock, headStartMs, asking)
    if ((await this.#findNat64()) && first !== 'works')
      first = await within(realClock, headStartMs, (asking = probeFirst()))
    if (first === 'works') return { first }
    const askingFallback = this.#best(fallbacks.map(one => this.#check(one)))
    const askingRouter = this.#best(routers.map(one => this.#check(one, false)))
    const [fallback, router, portalHosts] = await Promise.all([
      within(realClock, othersMs, askingFallback),
      within(realClock, othersMs, askingRouter),
      within(realClock, othersMs, this.#findPortal()),
    ])
    first = await within(realClock, 0, asking)
    let findings: Findings = { first: first ?? 'silent', fallback, router, portalHosts }
    const late = { first: asking, fallback: askingFallback, router: askingRouter }
    for (const key of ['first', 'fallback', 'router'] as const) {
      void late[key].then(reach => {
        // The reason why a forwarder fails is known only now.
        const hasReason = key === 'first' && first === undefined && forwarders.length > 0
        if (hasReason || reach !== (findings[key] ?? 'silent'))
          setImmediate(onLate, (findings = { ...findings, [key]: reach }))
      })
    }
    return findings
  }

  /** Tests every forwarder, and the root servers if no forwarder is for all names. */
  async testForwarders(): Promise<ForwarderReport[]> {
    const { forwarders, fallbacks, rules, roots } = this.#upstreams
    const domains = new Map(rules.flatMap(rule => rule.forwarders.map(one => [one, rule.domain] as const)))
    const [reach] = await Promise.all([
      forwarders.length > 0 ? undefined : this.#best(this.#checkRoots(roots)),
      ...[...forwarders, ...fallbacks].map(one => this.#check(one)),
      ...[...domains].map(([one, domain]) => one.ask(domain, types.SOA, probeMs)),
    ])
    const reports = forwarderReports(this.#upstreams)
    if (reach === undefined) return reports
    const problem = reach === 'works' ? null : 'cannot be reached from this network'
    return [{ forwarder: '', domain: '', isFallback: false, problem, ms: null }, ...reports]
  }

  /** Resolves when no server can answer any more. */
  async close(): Promise<void> {
    await Promise.allSettled(this.#running)
    this.#upstreams.close()
  }

  #best(checks: readonly Promise<Reach>[]): Promise<Reach> {
    const all = Promise.all(checks).then(found => found.find(reach => reach !== 'silent') ?? 'silent')
    this.#running.push(all)
    return Promise.race([...checks.map(async check => ((await check) === 'works' ? 'works' : all)), all])
  }

  #checkRoots(roots: readonly string[]): Promise<Reach>[] {
    const ofFamily = (family: number): string[] =>
      sample(
        realRandom,
        roots.filter(root => isIP(root) === family),
        rootsAsked,
      )
    return [...ofFamily(4), ...ofFamily(6)].map(async server => {
      const question = { server, name: rootName, type: types.SOA, isMinimised: true }
      const reply = await this.#upstreams.client.exchange(question, probeMs, () => {})
      if (reply === undefined || !isAnswer(reply)) return 'silent'
      const isResolver = (reply.flags & (flagBits.AA | flagBits.RA)) === flagBits.RA
      return isResolver || !this.#isSigned(reply) ? 'redirected' : 'works'
    })
  }

  /** Also notes the result in the state of the forwarder. */
  async #check(forwarder: OpenForwarder, isChosen = true): Promise<Reach> {
    const { state } = forwarder
    const { probedNames } = this.#upstreams.link
    const missing = parseName(`inxt-probe-${randomBytes(5).toString('hex')}`)
    probedNames.set(missing, false)
    const askingKeys = forwarder.ask(rootName, types.DNSKEY, probeMs)
    const denial = await forwarder.ask(missing, types.A, probeMs)
    const isLoop = probedNames.get(missing) === true && !isAnswer(denial)
    probedNames.delete(missing)
    if (isLoop) {
      state.defect = 'sends the queries back to this resolver'
      return 'silent'
    }
    const keys = await askingKeys
    const reach = isChosen
      ? await this.#reachOfChosen(forwarder, keys, denial)
      : this.#reachOfRouter(keys, denial)
    state.defect = reach === 'unsigned' ? withoutDnssec : undefined
    state.failure = reach === 'silent' ? failureIn(denial) : undefined
    return reach
  }

  async #reachOfChosen(forwarder: OpenForwarder, keys: Reply, denial: Reply): Promise<Reach> {
    // A forwarder of the user may know some zones only.
    if (!this.#needsSignatures)
      return typeof keys === 'string' && typeof denial === 'string' ? 'silent' : 'works'
    if (!this.#isSigned(keys)) return isAnswer(denial) ? 'unsigned' : 'silent'
    // A filter may deny unknown top-level domains by itself. The root has no TXT record, which needs a proof too.
    if (this.#isSigned(denial) || this.#isSigned(await forwarder.ask(rootName, types.TXT, othersMs)))
      return 'works'
    return isAnswer(denial) ? 'unsigned' : 'silent'
  }

  /** Some routers pass signatures on, but no proofs that a name is missing. */
  #reachOfRouter(keys: Reply, denial: Reply): Reach {
    if (!isAnswer(denial) || (denial.flags & flagBits.RA) === 0) return 'silent'
    return this.#isSigned(keys) && this.#isSigned(denial) ? 'works' : 'unsigned'
  }

  #isSigned(reply: Reply): boolean {
    if (!this.#needsSignatures) return true
    return (
      isAnswer(reply) && [...reply.answers, ...reply.authorities].some(({ type }) => type === types.RRSIG)
    )
  }

  /** Returns whether it has learned the prefix. */
  async #findNat64(): Promise<boolean> {
    const { link } = this.#upstreams
    if (link.nat64 !== undefined || !link.times.prefersIpv6()) return false
    const [address] = (await within(realClock, othersMs, this.#addressesOf(ipv4OnlyName, types.AAAA))) ?? []
    link.nat64 = address && nat64PrefixOf(address)
    return link.nat64 !== undefined
  }

  /** Returns what the first server of the network says that has an address. */
  #addressesOf(name: Name, type: number): Promise<Uint8Array[]> {
    const asking = this.#upstreams.routers.map(async router => {
      const reply = await router.ask(name, type, othersMs)
      const answers = typeof reply === 'string' ? [] : reply.answers
      const addresses = answers.flatMap(({ data }) => (data.kind === 'address' ? [data.bytes] : []))
      return addresses.length > 0 ? addresses : Promise.reject(new Error('no address'))
    })
    return Promise.any(asking).catch(() => [])
  }

  /** Returns the hosts to which an HTTP request is redirected; undefined if there is no captive portal. */
  async #findPortal(): Promise<string[] | undefined> {
    const hosts: string[] = []
    let url: URL | null = new URL(portalCheck.path, `http://${portalCheck.host}`)
    let isPortal = false
    for (let left = redirectsMax; url?.protocol === 'http:' && left > 0; left--) {
      const { hostname, href }: URL = url
      const [bytes] = isIP(hostname) === 0 ? await this.#addressesOf(parseName(hostname), types.A) : []
      const address = bytes ? addressText(bytes) : hostname
      // A network must not make this machine send requests of its choice to itself.
      if (isIP(address) === 0 || (hosts.length > 0 && /^(127|0|169\.254)\./.test(address))) break
      // No public name has a private address by itself.
      isPortal ||= isPrivateAddress(address)
      const client = createHttpClient({ connectionsMax: 1, address })
      const response = await client.request(href, { bytesMax: 65_536, totalMs: 1000 }).catch(() => undefined)
      client.close()
      if (response === undefined) break
      // A portal redirects or shows its page. A broken server or a filter answers with an error.
      if (response.status >= 400 && !portalStatuses.includes(response.status)) break
      isPortal ||= !response.body?.toString().startsWith('success')
      url = URL.parse(response.headers.location ?? 'none:', href)
      if (url === null || !hostPattern.test(url.hostname)) break
      hosts.push(url.hostname)
    }
    return isPortal ? [...new Set(hosts)] : undefined
  }
}

/** Errors that ask for a log-in (RFC 9110 §15.5, RFC 6585 §6). */
const portalStatuses = [401, 403, 511]
const hostPattern = /^(?=.{1,253}$)[\w-]{1,63}(\.[\w-]{1,63})*$/

function isAnswer(reply: Reply): reply is Message {
  return failureIn(reply) === undefined
}
