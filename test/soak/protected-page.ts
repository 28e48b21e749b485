// Rule 11: no edge ever serves a protected page without its password. No fault is an excuse.
//
// The page gets its rule before the first fault. An outsider then keeps asking every edge for it, by each of its URLs
// in turn. Nothing here draws from the dice of the run.

import { delay } from '../../base/io/clock.ts'
import { versionHost } from '../../client/publish/version-notes.ts'
import { pageText } from '../harness/visitor.ts'
import type { Host } from './host.ts'
import { Fact, Violation } from './model.ts'
import { suffix } from './network.ts'
import { requireServed } from './served.ts'
import type { Soak } from './soak.ts'
import { hostOf, type Site, staffPage } from './team.ts'

const password = 'staff:sesame'
const path = `/${staffPage.file}`
const pauseMs = 500

/** Calls `ask` for each running edge twice a second, unless its last call is still waiting. */
export async function keepAsking(
  { network }: Soak,
  signal: AbortSignal,
  ask: (edge: Host, round: number) => Promise<void>,
): Promise<void> {
  const busy = new Set<Host>()
  const failure = Promise.withResolvers<void>()
  for (let round = 0; !signal.aborted; round++) {
    for (const edge of network.edges) {
      if (!edge.isOn || busy.has(edge)) continue
      busy.add(edge)
      ask(edge, round).then(() => busy.delete(edge), failure.reject)
    }
    await Promise.race([delay(pauseMs, signal), failure.promise])
  }
}

export class ProtectedPage {
  refusals = 0
  readonly #soak: Soak
  #site: Site | undefined

  constructor(soak: Soak) {
    this.#soak = soak
  }

  async protect(site = this.#soak.team.sitesOf('files')[0]!): Promise<void> {
    const soak = this.#soak
    const words = `rule add ${site.name} password --path '/staff/*'`
    await soak.insist(() => soak.as(soak.team.administrators[0]!, words, { input: password }))
    this.#site = site
  }

  /** An edge that had lost the page would refuse the outsider too. Call it while no fault is in force. */
  requireOpening(): Promise<void> {
    const { browser, network } = this.#soak
    const fact = new Fact('the protected page', async address => {
      const page = await browser.load(address, hostOf(this.#site!), path, 'https', password)
      return page.status === 200 ? `${page.body}` : pageText(page)
    })
    fact.possible = new Set([staffPage.text])
    return requireServed(network.edges, [fact])
  }

  watch(signal: AbortSignal): Promise<void> {
    return keepAsking(this.#soak, signal, async (edge, round) => {
      if (this.#site !== undefined) await this.#ask(edge, this.#site, round)
    })
  }

  async #ask(edge: Host, site: Site, round: number): Promise<void> {
    const { team, browser, report } = this.#soak
    const urls = [
      `https://${hostOf(site)}`,
      `http://${hostOf(site)}`,
      ...team.domains.flatMap(domain => (domain.site === site ? `http://${domain.name}` : [])),
      ...site.versions
        .slice(-3)
        .flatMap(({ root }) => [
          versionHost(root, site.name, suffix),
          `${root}.ipfs.${suffix}`,
          `${edge.address}/ipfs/${root}`,
        ])
        .map(start => `http://${start}`),
    ]
    const url = new URL(urls[round % urls.length] + path)
    const target = url.host === edge.address ? `${url.pathname}?format=car` : url.pathname
    const scheme = url.protocol === 'https:' ? 'https' : 'http'
    const page = await browser.load(edge.address, url.host, target, scheme).catch(() => undefined)
    if (page?.body.includes(staffPage.text))
      report(new Violation(11, `${edge} serves ${url} without its password`))
    else if (page !== undefined) this.refusals++
  }
}
