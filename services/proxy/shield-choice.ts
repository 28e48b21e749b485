// Lets all edges agree on the shield of an origin.
//
// Measurements differ from edge to edge, so one edge chooses for all. Rendezvous hashing names it among the edges that
// the site trusts, and the others ask it. Without an answer, an edge contacts the origin itself.

import { LRUCache } from 'lru-cache'
import * as v from 'valibot'
import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import { within } from '../../base/concurrency/within.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { rendezvous } from '../../base/rendezvous-hash.ts'
import { type Infer, nonNegative } from '../../base/schema.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { Host, Peer } from '../host.ts'
import type { Ask, OpenExchange } from './edge-exchange.ts'
import { nearestToOrigin } from './nearest-to-origin.ts'

const question = v.object({
  kind: v.picklist(['choose', 'measure']),
  site: v.pipe(v.string(), v.maxLength(63)),
  origin: v.pipe(v.string(), v.maxLength(300), v.url()),
})
const answer = v.object({ shield: v.optional(v.string()), rttMs: v.optional(nonNegative) })

type Question = Infer<typeof question>
type Answer = Infer<typeof answer>

interface Choice {
  readonly shield: PeerId | undefined
  readonly at: number
}

const originsMax = 1000
/** Interval at which the choosing edge measures again. */
const chosenMs = 600_000
/** How long the other edges cache the choice. */
const learnedMs = 30_000
/** How long a failure to find a shield is cached. */
const noneMs = 5000
/** Timeout for an edge that is asked to measure, and for a request that needs a shield. */
const waitMs = 3000

export class ShieldChoice {
  readonly #host: Host
  readonly #askOther: Ask<Question, Answer>
  readonly #measure: (origin: string) => Promise<number | undefined>
  readonly #chosen = new LRUCache<string, Choice>({ max: originsMax })
  readonly #learned = new LRUCache<string, Choice>({ max: originsMax })
  readonly #flights = createSingleFlight<PeerId | undefined>()

  constructor(
    host: Host,
    openExchange: OpenExchange,
    measure: (origin: string) => Promise<number | undefined>,
  ) {
    this.#host = host
    this.#measure = measure
    this.#askOther = openExchange({ question, answer }, (asked, from) => this.#answer(asked, from))
  }

  /** `wanted` is the address of an edge, or true. Edges that the site does not trust take no part. */
  async of(site: string, origin: string, wanted: string | true): Promise<Peer | undefined> {
    const { sites, peers, clock } = this.#host
    const edges = sites.trustedEdgesOf(site)
    if (edges.length < 2 || !edges.some(({ peer }) => peer === peers.self)) return undefined
    const named = edges.find(({ address }) => address === wanted)
    if (named !== undefined) return named
    const key = `${site} ${origin}`
    const known = this.#learned.get(key)
    const shield = edges.find(({ peer }) => peer === known?.shield)
    const ageMs = clock.now() - (known?.at ?? Number.NEGATIVE_INFINITY)
    if (shield !== undefined ? ageMs < learnedMs : known?.shield === undefined && ageMs < noneMs)
      return shield
    const learning = this.#flights.join(`learn ${key}`, async () => {
      const [chooser] = rendezvous(key, idsOf(edges), 1)
      const found = (await this.#ask(chooser!, { kind: 'choose', site, origin }))?.shield ?? shield?.peer
      const live = edges.some(({ peer }) => peer === found) ? found : undefined
      this.#learned.set(key, { shield: live, at: clock.now() })
      return live
    })
    if (shield !== undefined) return shield
    const found = await learning
    return edges.find(({ peer }) => peer === found)
  }

  async #answer({ kind, site, origin }: Question, from: PeerId): Promise<Answer> {
    const { sites, clock, peers } = this.#host
    const edges = idsOf(sites.trustedEdgesOf(site))
    if (!edges.includes(from))
      throw new Fault('access/denied', `the owner of ${site} does not admit that edge`)
    if (kind === 'measure') return { rttMs: await this.#measure(origin) }
    const key = `${site} ${origin}`
    const known = this.#chosen.get(key)
    const current = edges.find(peer => peer === known?.shield)
    if (current !== undefined && clock.now() - known!.at < chosenMs) return { shield: current }
    const choosing = this.#flights.join(`choose ${key}`, async () => {
      const measure = async (edge: PeerId) =>
        (await this.#ask(edge, { kind: 'measure', site, origin }))?.rttMs
      // While the origin is down, the shield keeps its stale responses.
      const shield =
        (await nearestToOrigin(edges, { measure, rttBetweenMs: peers.rttBetweenMs }, current)) ?? current
      this.#chosen.set(key, { shield, at: clock.now() })
      return shield
    })
    return { shield: current ?? (await choosing) }
  }

  /** Returns undefined after a Fault, and if the answer is late. */
  #ask(peer: PeerId, asked: Question): Promise<Answer | undefined> {
    const { peers, clock } = this.#host
    const answered = peer === peers.self ? this.#answer(asked, peer) : this.#askOther(peer, asked)
    return within(clock, waitMs, answered.catch(withoutFault))
  }
}

const idsOf = (edges: readonly Peer[]): PeerId[] => edges.map(({ peer }) => peer)
