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
import { rcodes, types } from '../../wire/codes.ts'
import { flagBits } from '../../wire/header.ts'
import { type Message, rcodeOf } from '../../wire/message.ts'
import { type Name, parseName, rootName } from '../../wire/name.ts'
import { type Findings, portalCheck, type Reach } from '../choose-route.ts'
import { ipv4OnlyName, nat64PrefixOf } from '../dns64.ts'
import type { Forwarder } from '../query-forwarders.ts'
import type { Upstreams } from './upstreams.ts'

/** Delay before routes other than the first choice are tried. A satellite link needs 0.7 s. */
const headStartMs = 1200
/** How long probes run. A late success causes the route to be chosen again. */
const probeMs = 4000
const othersMs = 1500
/** Per address family. */
const rootsAsked = 3
const redirectsMax = 3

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
    let findings: Findings = {
      first: (await within(realClock, 0, asking)) ?? 'silent',
      fallback,
      router,
      portalHosts,
    }
    const late = { first: asking, fallback: askingFallback, router: askingRouter }
    for (const key of ['first', 'fallback', 'router'] as const) {
      void late[key].then(reach => {
        if (reach !== (findings[key] ?? 'silent'))
          setImmediate(onLate, (findings = { ...findings, [key]: reach }))
      })
    }
    return findings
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

  /** Some routers pass signatures on, but no proofs that a name is missing. */
  async #check(forwarder: Forwarder, isChosen = true): Promise<Reach> {
    const missing = parseName(`inxt-probe-${randomBytes(5).toString('hex')}`)
    const replies = await Promise.all([
      forwarder.ask(rootName, types.DNSKEY, probeMs),
      forwarder.ask(missing, types.A, probeMs),
    ])
    const [keys, denial] = replies.map(reply => (reply && isAnswer(reply) ? reply : undefined))
    // A forwarder of the user may know some zones only.
    if (isChosen && !this.#needsSignatures)
      return replies.some(reply => reply !== undefined) ? 'works' : 'silent'
    if (denial === undefined || (!isChosen && (denial.flags & flagBits.RA) === 0)) return 'silent'
    if (!this.#needsSignatures) return 'works'
    return keys !== undefined && this.#isSigned(keys) && this.#isSigned(denial) ? 'works' : 'unsigned'
  }

  #isSigned({ answers, authorities }: Message): boolean {
    return !this.#needsSignatures || [...answers, ...authorities].some(({ type }) => type === types.RRSIG)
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
      const { answers = [] } = (await router.ask(name, type, othersMs)) ?? {}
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
      isPortal ||= !response.body?.toString().startsWith('success')
      url = URL.parse(response.headers.location ?? 'none:', href)
      if (url === null || !hostPattern.test(url.hostname)) break
      hosts.push(url.hostname)
    }
    return isPortal ? [...new Set(hosts)] : undefined
  }
}

const hostPattern = /^(?=.{1,253}$)[\w-]{1,63}(\.[\w-]{1,63})*$/

function isAnswer(reply: Message): boolean {
  return rcodeOf(reply) === rcodes.NOERROR || rcodeOf(reply) === rcodes.NXDOMAIN
}
