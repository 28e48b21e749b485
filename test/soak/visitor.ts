// Rule 2: a visitor, through unbound and HTTPS, fails only while no edge that has the site can serve.
//
// Like a browser, the visitor tries the next address if one accepts no connection, or dies during the request. An error
// page or a failed handshake is a failure. During a fault, a replaced version may appear, but never a refused one.

import { delay } from '../../base/io/clock.ts'
import { type Random, sample } from '../../base/random.ts'
import { type Browser, lookUp, NoConnection, resolveAt } from '../harness/visitor.ts'
import { absent, Violation } from './model.ts'
import { type Network, ttlS } from './network.ts'
import { readVersion, type Site } from './team.ts'
import type { Troubles } from './troubles.ts'

const pauseMs = 400
const hostsTried = 6
/** After its fault, an edge needs this time to start, to be noticed by the others, and to get into cached answers. */
const returnMs = 30_000 + 1000 * ttlS

export class Visitor {
  readonly counts = { pages: 0, excused: 0 }
  /** The hosts that every edge has served once, so that they have a certificate. */
  readonly hosts = new Map<string, Site>()
  readonly #network: Network
  readonly #troubles: Troubles
  readonly #browser: Browser
  readonly #report: (violation: Violation) => void

  constructor(
    network: Network,
    troubles: Troubles,
    browser: Browser,
    report: (violation: Violation) => void,
  ) {
    this.#report = report
    this.#network = network
    this.#troubles = troubles
    this.#browser = browser
  }

  async run(random: Random, signal: AbortSignal): Promise<void> {
    for (; !signal.aborted; await delay(pauseMs, signal))
      for (const [host, site] of sample(random, [...this.hosts], 1)) await this.#visit(host, site)
  }

  /** Whether a few hosts are served now, at every address that DNS gives. Not all clients try a second one. */
  async isServed(): Promise<boolean> {
    const works = async ([host, { kind, live }]: [string, Site]): Promise<boolean> => {
      const addresses = await lookUp(this.#network.world.resolver, host, 'A')
      const readAt = (address: string) => readVersion(kind, path => this.#browser.load(address, host, path))
      const versions = await Promise.all(addresses.map(readAt))
      return versions.length > 0 && versions.every(one => one !== absent && live.everPossible.has(one))
    }
    const tried = [...this.hosts].slice(0, hostsTried).map(entry => works(entry).catch(() => false))
    return (await Promise.all(tried)).every(Boolean)
  }

  async #visit(host: string, site: Site): Promise<void> {
    const [startedAt, wasCalm, before] = [performance.now(), this.#troubles.isCalm, site.live.possible]
    const root = site.versions.at(-1)!.root
    const found = await this.#read(host, site, startedAt).catch(
      ({ message }: Error) => `nothing (${message})`,
    )
    this.counts.pages++
    if (before.has(found) || site.live.possible.has(found)) return
    if (found !== absent && site.live.everPossible.has(found)) {
      if (!wasCalm || !this.#troubles.isCalm || site.kind === 'proxy') return
      return this.#report(new Violation(1, `without a fault, a reader of ${host} got the replaced ${found}`))
    }
    for (const edge of this.#network.edges) {
      const status = await edge.ownStatus().catch(() => undefined)
      if (status?.content.holds.includes(root) && this.#troubles.hasSpared(edge, startedAt - returnMs))
        return this.#report(
          new Violation(2, `a reader of ${host} got ${found}, although ${edge} has the site`),
        )
    }
    this.counts.excused++
  }

  /** Tells a fault of the edges from one of the resolver. */
  async #describeAnswers(host: string): Promise<string> {
    const answers = this.#network.edges.map(async edge => {
      const { rcode, addresses } = await resolveAt(edge.address, host)
      return rcode === undefined ? `${edge} is silent` : `${edge} answers rcode ${rcode} [${addresses}]`
    })
    return (await Promise.all(answers)).join(', ')
  }

  async #read(host: string, site: Site, startedAt: number): Promise<string> {
    const addresses = await lookUp(this.#network.world.resolver, host, 'A').catch(async error => {
      throw new Error(`${error.message}; asked directly, ${await this.#describeAnswers(host)}`)
    })
    for (const address of addresses) {
      try {
        return await readVersion(site.kind, path => this.#browser.load(address, host, path))
      } catch (error) {
        const edge = this.#network.edges.find(edge => edge.address === address)
        const hasDied = edge === undefined || !this.#troubles.hasSpared(edge, startedAt)
        if (!hasDied && !(error instanceof NoConnection)) throw new Error(`${address}: ${error}`)
      }
    }
    throw new Error(addresses.length === 0 ? 'DNS names no edge' : `no answer from ${addresses.join(', ')}`)
  }
}
