// The visitors, publishers and careless operators of one run, and its four rules.

import { delay } from '../../../base/io/clock.ts'
import { integerBelow, type Random, sample, seededRandom } from '../../../base/random.ts'
import { type OpenNetwork, type Operator, suffix } from '../../bed/open-network.ts'
import { until } from '../../harness/processes.ts'
import { Browser, lookUp } from '../../harness/visitor.ts'
import type { Run } from '../../soak/checked-run.ts'
import { Violation } from '../../soak/model.ts'
import { apiPath, apiRule } from './api-origin.ts'
import { Durations, type PublicationKind } from './durations.ts'
import { beginsWithRestart, failsOnlyApi, faults, operatorsWith, type Repair } from './faults.ts'
import { fileSizes, type Publisher, type Site } from './publisher.ts'
import { visitAt, visitThrough } from './visit.ts'

const ruleTexts = {
  1: 'Except in the first minute of a fault, every address in DNS serves the confirmed version and the API.',
  2: 'Every `inxt publish` succeeds.',
  3: 'Soon after its repair, an edge serves every site, and another edge names it for that site.',
  4: 'No publication takes more than three times its normal time.',
}

function violation(rule: keyof typeof ruleTexts, what: string): Violation {
  return new Violation(rule, what, ruleTexts)
}

/** Time after the start of a fault in which reads may fail. */
const graceMs = 60_000
/** An edge has 60 s to leave DNS once visitors of a site get errors, and resolvers keep its address for 30 s. */
const apiGraceMs = 90_000
const apiVisitIntervalMs = 3000
/** Further duration of a fault: longer than the TTL of addresses, and than the publication of a version. */
const judgedMs = 60_000
const returnMs = 180_000
const visitIntervalMs = 500
const schemes = ['http', 'https'] as const

type Observer = Pick<Run, 'log' | 'report'>

export class Rules {
  readonly sites: Site[] = []
  /** Keys of the edges that every site trusts. With `all`, a new site would omit an edge that has a fault. */
  readonly edgeKeys: string[] = []
  readonly counts = { judged: 0, inGrace: 0, excused: 0, publications: 0, faults: 0 }
  /** Longest times from a fault to a failed read, and from a repair to the edge's return. */
  readonly longestMs = { failure: 0, return: 0 }
  readonly durations = new Durations()
  readonly #network: OpenNetwork
  readonly #browser: Browser
  readonly #observer: Observer
  #faultAt = Number.NEGATIVE_INFINITY
  /** First visit of each site's API at an edge that cannot reach the origin, in the present round. */
  readonly #apiFailedAt = new Map<Site, number>()

  constructor(network: OpenNetwork, observer: Observer) {
    this.#network = network
    this.#browser = new Browser(network.world.issuer)
    this.#observer = observer
  }

  addSite(): Site {
    const site = { name: `site-${this.sites.length + 1}`, attempted: 0, confirmed: 0 }
    this.sites.push(site)
    return site
  }

  /** Rule 1. Visits overlap, so that one slow edge does not thin them out. */
  async read(random: Random, signal: AbortSignal): Promise<void> {
    const visits: Promise<void>[] = []
    for (; !signal.aborted; await delay(visitIntervalMs, signal))
      for (const site of sample(random, this.#published(), 1)) visits.push(this.#visit(site, random))
    await Promise.all(visits)
  }

  /** Rules 2 and 4. */
  async publish(publisher: Publisher, site: Site, kind: PublicationKind = 'new version'): Promise<void> {
    const startedAt = performance.now()
    const failure = await publisher.publish(site, [apiRule(this.#network.bed)], this.edgeKeys.join())
    const what = `version ${site.attempted} of ${site.name}`
    if (failure !== undefined)
      return this.#observer.report(violation(2, `${what} was not published:\n${failure}`))
    this.counts.publications++
    const ms = performance.now() - startedAt
    const text = `${what} in ${seconds(ms)} (${site.slowSteps!.join('; ')})`
    this.#observer.log(`published ${text}`)
    const limitMs = this.durations.add(kind, ms, this.counts.faults > 0)
    if (ms > limitMs)
      this.#observer.report(violation(4, `published ${text}, instead of at most ${seconds(limitMs)}`))
  }

  /** Gives each fault to other operators, repairs all, and waits for the return of their edges. */
  async suffer(drawn: readonly string[], random: Random): Promise<void> {
    const names = drawn.flatMap((name, i) =>
      Array<string>(drawn.indexOf(name) === i ? operatorsWith(name) : 1).fill(name),
    )
    const careless = sample(random, this.#network.operators, names.length)
    const repairs: Repair[] = []
    const begin = async (name: string, i: number): Promise<void> => {
      const own = seededRandom(integerBelow(random, 2 ** 31))
      repairs[i] = await faults[name]!(careless[i]!, this.#network, own)
      this.#faultAt = performance.now()
      this.counts.faults++
      this.#observer.log(`FAULT at ${careless[i]!.plan.address}, ${name}`)
    }
    // A graceful restart takes half a minute, which must not extend the grace of the other fault.
    await Promise.all(names.map((name, i) => beginsWithRestart(name) && begin(name, i)))
    await Promise.all(names.map((name, i) => beginsWithRestart(name) || begin(name, i)))
    this.#apiFailedAt.clear()
    const withoutOrigin = careless.filter((_, i) => failsOnlyApi(names[i]!))
    await this.#visitApis(withoutOrigin, AbortSignal.timeout(graceMs + judgedMs))
    this.#observer.log('the operators repair their edges')
    await Promise.all(
      careless.map(async (operator, i) => {
        await repairs[i]!()
        await this.#requireReturn(operator)
      }),
    )
  }

  /** Gives every site steady visitors at these edges, so that the time in which they must leave DNS is known. */
  async #visitApis(operators: readonly Operator[], signal: AbortSignal): Promise<void> {
    for (; !signal.aborted; await delay(apiVisitIntervalMs, signal))
      for (const { plan } of operators)
        for (const site of this.#published()) {
          if (!this.#apiFailedAt.has(site)) this.#apiFailedAt.set(site, performance.now())
          void visitAt(plan.address, this.#browser, { site, path: apiPath, scheme: 'https' })
        }
  }

  /** Rule 3. */
  async #requireReturn({ plan: { address, number } }: Operator): Promise<void> {
    const repairedAt = performance.now()
    const neighbours = this.#network.operators.filter(
      ({ plan }) => plan.number !== number && plan.number % 2 === number % 2,
    )
    const leftMs = (): number => repairedAt + returnMs - performance.now()
    try {
      for (const site of this.#published()) {
        await until(`another edge names ${address} for ${site.name}`, leftMs(), async () => {
          const answers = await Promise.all(
            neighbours.map(({ plan }) => lookUp(plan.address, `${site.name}.${suffix}`, 'A')),
          )
          return answers.flat().includes(address) || undefined
        })
        await until(`${address} serves ${site.name}`, leftMs(), async () => {
          const failure = await visitAt(address, this.#browser, { site, path: 'index.html', scheme: 'https' })
          if (failure !== undefined) throw new Error(failure)
          return true
        })
      }
      this.#observer.log(`${address} is back after ${this.#measureReturn(repairedAt)}`)
    } catch (error) {
      this.#observer.report(violation(3, (error as Error).message))
    }
  }

  async #visit(site: Site, random: Random): Promise<void> {
    const pick = <T>(items: readonly T[]): T => items[integerBelow(random, items.length)]!
    const visit = { site, path: pick([...Object.keys(fileSizes), apiPath]), scheme: pick(schemes) }
    const startedAt = performance.now()
    const failures = await visitThrough(pick(this.#network.regions).resolver, this.#browser, visit)
    const sinceMs = startedAt - this.#faultAt
    const apiFailedAt = visit.path === apiPath ? this.#apiFailedAt.get(site) : undefined
    const isInGrace = sinceMs < graceMs || (apiFailedAt !== undefined && startedAt < apiFailedAt + apiGraceMs)
    this.counts[isInGrace ? 'inGrace' : 'judged']++
    if (failures.length === 0) return
    if (isInGrace) {
      this.counts.excused++
      this.longestMs.failure = Math.max(this.longestMs.failure, sinceMs)
      return
    }
    const when = this.counts.faults === 0 ? 'before any fault' : `${seconds(sinceMs)} after the last fault`
    this.#observer.report(violation(1, `${site.name}, ${when}: ${failures.join('; ')}`))
  }

  #published(): Site[] {
    return this.sites.filter(({ confirmed }) => confirmed > 0)
  }

  #measureReturn(repairedAt: number): string {
    const ms = performance.now() - repairedAt
    this.longestMs.return = Math.max(this.longestMs.return, ms)
    return seconds(ms)
  }
}

export const seconds = (ms: number): string => `${Math.round(ms / 1000)} s`
