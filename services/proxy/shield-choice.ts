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
  /** Release 0.9.0 demands an answer to `relay`, which means `measure`. */
  kind: v.picklist(['choose', 'measure', 'relay']),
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

interface Measurement {
  readonly rttMs: Promise<number | undefined>
  until: number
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
/** Longest way through a shield for relayed requests, as a multiple of the direct round trip. */
const detourMax = 1.1
/** Differences below this are noise, or are used up by the second edge. */
const marginMs = 10

export class ShieldChoice {
  readonly #host: Host
  readonly #askOther: Ask<Question, Answer>
  readonly #measure: (origin: string) => Promise<number | undefined>
  readonly #chosen = new LRUCache<string, Choice & { readonly among: ReadonlySet<PeerId> }>({
    max: originsMax,
  })
  readonly #learned = new LRUCache<string, Choice>({ max: originsMax })
  readonly #measured = new LRUCache<string, Measurement>({ max: originsMax })
  /** By shield and origin. */
  readonly #isQuicker = new LRUCache<string, boolean>({ max: originsMax })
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
    const edges = this.#edgesOf(site)
    const named = edges.find(({ address }) => address === wanted)
    if (named !== undefined || edges.length === 0) return named
    const { shield, learning } = this.#lookUp(site, origin, edges)
    if (shield !== undefined || learning === undefined) return shield
    const found = await learning
    return edges.find(({ peer }) => peer === found)
  }

  /** Returns the shield if the way through it is known to be quicker than the direct one. No request waits for that. */
  relayFor(site: string, origin: string): Peer | undefined {
    const edges = this.#edgesOf(site)
    const shield = edges.length === 0 ? undefined : this.#lookUp(site, origin, edges).shield
    return shield && this.#isQuicker.get(`${shield.peer} ${origin}`) ? shield : undefined
  }

  /** Returns the edge if it is alive, and if the site trusts both it and this one. */
  trusted(site: string, peer: string | undefined): Peer | undefined {
    return this.#edgesOf(site).find(edge => edge.peer === peer)
  }

  #edgesOf(site: string): readonly Peer[] {
    const edges = this.#host.sites.trustedEdgesOf(site)
    return edges.length > 1 && edges.some(({ peer }) => peer === this.#host.peers.self) ? edges : []
  }

  /** Returns the known shield if it is alive, and asks again if the knowledge is old. */
  #lookUp(site: string, origin: string, edges: readonly Peer[]) {
    const { clock } = this.#host
    const key = `${site} ${origin}`
    const known = this.#learned.get(key)
    const shield = edges.find(({ peer }) => peer === known?.shield)
    const ageMs = clock.now() - (known?.at ?? Number.NEGATIVE_INFINITY)
    if (shield !== undefined ? ageMs < learnedMs : known?.shield === undefined && ageMs < noneMs)
      return { shield }
    const learning = this.#flights.join(`learn ${key}`, async () => {
      const [chooser] = rendezvous(key, idsOf(edges), 1)
      const found = (await this.#ask(chooser!, { kind: 'choose', site, origin }))?.shield ?? shield?.peer
      const live = edges.some(({ peer }) => peer === found) ? found : undefined
      this.#learned.set(key, { shield: live, at: clock.now() })
      if (live !== undefined) void this.#compareWays(site, origin, live)
      return live
    })
    // An origin that no edge could measure is unlikely to have a shield now, so nobody waits for that.
    return known !== undefined && known.shield === undefined ? { shield } : { shield, learning }
  }

  /** The shield saves the handshakes and the slow start of the long leg, which is worth a small detour. */
  async #compareWays(site: string, origin: string, shield: PeerId): Promise<void> {
    const { peers } = this.#host
    if (shield === peers.self) return
    const [directMs = 0, answer] = await Promise.all([
      this.#rttTo(origin),
      this.#ask(shield, { kind: 'measure', site, origin }),
    ])
    const [firstMs, secondMs] = [peers.rttMs(shield) ?? Infinity, answer?.rttMs ?? Infinity]
    const isQuicker =
      secondMs + marginMs < directMs / 2 && firstMs + secondMs < detourMax * directMs + marginMs
    this.#isQuicker.set(`${shield} ${origin}`, isQuicker)
  }

  /** Measures once for all who ask. */
  #rttTo(origin: string): Promise<number | undefined> {
    const now = this.#host.clock.now()
    const known = this.#measured.get(origin)
    if (known !== undefined && now < known.until) return known.rttMs
    const entry = { rttMs: this.#measure(origin), until: now + chosenMs }
    this.#measured.set(origin, entry)
    return entry.rttMs.then(rttMs => {
      if (rttMs === undefined) entry.until = now + noneMs
      return rttMs
    })
  }

  async #answer({ kind, site, origin }: Question, from: PeerId): Promise<Answer> {
    const { sites, clock, peers } = this.#host
    const edges = idsOf(sites.trustedEdgesOf(site))
    if (!edges.includes(from))
      throw new Fault('access/denied', `the owner of ${site} does not admit that edge`)
    if (kind !== 'choose') return { rttMs: await this.#rttTo(origin) }
    const key = `${site} ${origin}`
    const known = this.#chosen.get(key)
    const current = edges.find(peer => peer === known?.shield)
    // An edge that was away may be the nearest one.
    const validMs = edges.every(edge => known?.among.has(edge)) ? chosenMs : noneMs
    if (current !== undefined && clock.now() - known!.at < validMs) return { shield: current }
    const choosing = this.#flights.join(`choose ${key}`, async () => {
      const among = new Set(edges)
      const measure = async (edge: PeerId) => {
        const answer = await this.#ask(edge, { kind: 'measure', site, origin })
        if (answer === undefined) among.delete(edge)
        return answer?.rttMs
      }
      // While the origin is down, the shield keeps its stale responses.
      const shield =
        (await nearestToOrigin(edges, { measure, rttBetweenMs: peers.rttBetweenMs }, current)) ?? current
      this.#chosen.set(key, { shield, among, at: clock.now() })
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
