// Fetches the rules that an edge has missed while it was off, before it serves any site.
//
// An edge that reaches no other one cannot tell whether they are dead. It serves with the rules that it has stored,
// or else the last server of a network would be useless. A new edge has stored none, so it waits while others live.

import { shuffle } from '../../base/random.ts'
import type { BaseHost, Peer } from '../host.ts'
import type { Comparison } from '../statement-exchange.ts'

const partnersMax = 4
/** Time that the other edges get to answer once one up-to-date edge has. */
const graceMs = 500
/** A live edge that fails may still be starting, and a new edge first has to hear of the members. */
const patienceMs = { short: 1000, long: 8000 }

export class FirstComparison {
  readonly #host: BaseHost
  readonly #compare: (edge: Peer) => Promise<Comparison>
  readonly #isNew: boolean
  #beganAt: number | undefined
  isDone = false

  constructor(host: BaseHost, compare: (edge: Peer) => Promise<Comparison>) {
    this.#host = host
    this.#compare = compare
    this.#isNew = !this.isRegistered
  }

  /** Other edges answer only a registered one. */
  get isRegistered(): boolean {
    const { peers } = this.#host
    return peers.registered().some(({ peer }) => peer === peers.self)
  }

  async attempt(): Promise<void> {
    if (this.isDone) return
    const { peers, clock, random, log } = this.#host
    const others = (edges: readonly Peer[]) =>
      shuffle(
        random,
        edges.filter(({ peer }) => peer !== peers.self),
      )
    const live = others(peers.members())
    // A test restore must not appear beside its original.
    const registered = this.#host.mayBeTestRestore() ? [] : others(peers.registered())
    const partners = [...new Map([...live, ...registered].map(edge => [edge.peer, edge])).values()]
    if (partners.length > 0 && !this.isRegistered) return
    this.#beganAt ??= clock.now()
    const outcomes = await this.#compareWith(partners.slice(0, partnersMax))
    this.isDone ||= outcomes.includes('current') || outcomes.every(outcome => outcome === 'complete')
    if (this.isDone) return
    const hasRules = !this.#isNew || outcomes.includes('complete')
    // Another operator's edge can make every comparison run out of time, which would keep all sites closed.
    if (outcomes.includes('partial') && (this.#host.isPrivateNetwork || !hasRules)) return
    const hasLiveFailed = outcomes.slice(0, live.length).includes('failed')
    if (!hasRules && hasLiveFailed) return
    this.isDone = clock.now() - this.#beganAt >= patienceMs[hasRules && !hasLiveFailed ? 'short' : 'long']
    if (this.isDone) log.info('no other edge has confirmed the rules of sites: serving with the stored ones')
  }

  #compareWith(partners: readonly Peer[]): Promise<readonly Comparison[]> {
    const enough = Promise.withResolvers<readonly Comparison[]>()
    const all = partners.map(async edge => {
      const outcome = await this.#compare(edge)
      if (outcome === 'current') this.#host.clock.after(graceMs, () => enough.resolve([outcome]))
      return outcome
    })
    return Promise.race([Promise.all(all), enough.promise])
  }
}
