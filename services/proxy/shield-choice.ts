// Lets all edges agree on the shield of an origin, and compares the way through it with the direct one.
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
import { lateMs, type ShieldWay } from '../../edge/proxy/other-edges.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { Host, Peer } from '../host.ts'
import type { Ask, OpenExchange } from './edge-exchange.ts'
import { nearestToOrigin } from './nearest-to-origin.ts'

const question = v.object({
  kind: v.picklist(['choose', 'measure']),
  site: v.pipe(v.string(), v.maxLength(63)),
  origin: v.pipe(v.string(), v.maxLength(300), v.url()),
  /** Whether an earlier measurement or choice is in doubt. */
  isFresh: v.optional(v.boolean()),
})
const answer = v.object({ shield: v.optional(v.string()), rttMs: v.optional(nonNegative) })

type Question = Infer<typeof question>
type Answer = Infer<typeof answer>

interface Choice {
  readonly shield: PeerId | undefined
  readonly at: number
}

type Check = { readonly way: Promise<ShieldWay | undefined>; readonly at: number }

interface Measurement {
  readonly rttMs: Promise<number | undefined>
  until: number
  freshUntil: number
}

/** Returns the best round trip of `samples` handshakes, or undefined if the origin does not answer. */
type Measure = (origin: string, samples: number) => Promise<number | undefined>

const originsMax = 1000
/** Interval at which the choosing edge measures again. */
const chosenMs = 600_000
/** How long the other edges cache the choice. */
const learnedMs = 30_000
/** How long a failure to find a shield or to reach an origin is cached. */
const noneMs = 5000
/** Timeout for an edge that is asked to measure, and for a request that needs a shield. */
const waitMs = 3000
/** Longest way through a shield for relayed requests, as a multiple of the direct round trip. */
const detourMax = 1.1
/** Limits for cache misses, which avoid a shield that is farther from the origin and a longer way than this. */
const farShield = { rttMs: 25, detour: 1.3 }
/** Differences below this are noise, or are used up by the second edge. */
const marginMs = 10
/** Delay beyond two round trips after which a shield's answer is late. */
const slackMs = 250
/** The fastest sample counts, because a handshake may hit a busy machine. */
const samples = 3
const sparesMax = 4

export class ShieldChoice {
  readonly #host: Host
  readonly #askOther: Ask<Question, Answer>
  readonly #measure: Measure
  readonly #chosen = new LRUCache<string, Choice & { readonly among: ReadonlySet<PeerId> }>({
    max: originsMax,
  })
  readonly #learned = new LRUCache<string, Choice>({ max: originsMax })
  readonly #measured = new LRUCache<string, Measurement>({ max: originsMax })
  /** By shield and origin. */
  readonly #ways = new LRUCache<string, ShieldWay>({ max: originsMax })
  readonly #checks = new LRUCache<string, Check>({ max: originsMax })
  readonly #flights = createSingleFlight<PeerId | undefined>()

  constructor(host: Host, openExchange: OpenExchange, measure: Measure) {
    this.#host = host
    this.#measure = measure
    this.#askOther = openExchange({ question, answer }, (asked, from) => this.#answer(asked, from))
  }

  /** `wanted` is the address of an edge, or true. Edges that the site does not trust take no part. */
  async of(site: string, origin: string, wanted: string | true): Promise<Peer | undefined> {
    const shield = await this.#find(site, origin, wanted)
    const way = shield && this.#wayThrough(shield, origin)
    if (way === 'broken') void this.check(site, origin, wanted, noneMs)
    return way === 'broken' || (way === 'detour' && wanted === true) ? undefined : shield
  }

  /** Returns the shield if the way through it is the quicker or the only one. */
  async relayFor(site: string, origin: string): Promise<Peer | undefined> {
    const edges = this.#edgesOf(site)
    if (edges.length === 0) return undefined
    const { shield, learning } = this.#lookUp(site, origin, edges)
    const way = shield && this.#wayThrough(shield, origin)
    if (way !== undefined) return way === 'quicker' || way === 'only' ? shield : undefined
    if (shield ? shield.peer === this.#host.peers.self : learning === undefined) return undefined
    // The origin's firewall may not admit this edge, and a POST gets only one attempt.
    return (await this.#rttTo(origin)) === undefined ? this.of(site, origin, true) : undefined
  }

  /** Compares the ways again after a late or failed request, unless that has begun within `withinMs`. */
  check(site: string, origin: string, wanted: string | true, withinMs = lateMs): Check['way'] {
    const { clock, peers } = this.#host
    const key = `${site} ${origin}`
    const last = this.#checks.get(key)
    if (last !== undefined && clock.now() < last.at + withinMs) return last.way
    const way = this.#find(site, origin, wanted).then(async found => {
      const isLost =
        found?.peer === peers.self && wanted === true && (await this.#rttTo(origin, true)) === undefined
      const shield = isLost ? await this.#learn(site, origin, found.peer, true) : found?.peer
      return shield === undefined ? undefined : this.#compareWays(site, origin, shield, true)
    })
    this.#checks.set(key, { way, at: clock.now() })
    return way
  }

  /** Returns the addresses of the nearest edges if none is the shield, as after a restart while the origin is down. */
  async sparesOf(site: string, origin: string, wanted: string | true): Promise<string[]> {
    const { peers } = this.#host
    if ((await this.#find(site, origin, wanted)) !== undefined) return []
    const others = this.#edgesOf(site).filter(({ peer }) => peer !== peers.self)
    return peers.nearest(others, sparesMax).map(({ address }) => address)
  }

  /** Returns the edge if it is alive, and if the site trusts both it and this one. */
  trusted(site: string, peer: string | undefined): Peer | undefined {
    return this.#edgesOf(site).find(edge => edge.peer === peer)
  }

  #edgesOf(site: string): readonly Peer[] {
    const edges = this.#host.sites.trustedEdgesOf(site)
    return edges.length > 1 && edges.some(({ peer }) => peer === this.#host.peers.self) ? edges : []
  }

  async #find(site: string, origin: string, wanted: string | true): Promise<Peer | undefined> {
    const edges = this.#edgesOf(site)
    const named = edges.find(({ address }) => address === wanted)
    if (named !== undefined || edges.length === 0) return named
    const { shield, learning } = this.#lookUp(site, origin, edges)
    return shield !== undefined || learning === undefined ? shield : this.trusted(site, await learning)
  }

  /** A route that passes through a third edge is a detour. */
  #wayThrough({ peer }: Peer, origin: string): ShieldWay | undefined {
    const way = this.#ways.get(`${peer} ${origin}`)
    return way !== 'only' && this.#host.peers.channel.routes?.broken().has(peer) ? 'broken' : way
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
    const learning = this.#flights.join(`learn ${key}`, () => this.#learn(site, origin, shield?.peer))
    // An origin that no edge could measure is unlikely to have a shield now, so nobody waits for that.
    return known !== undefined && known.shield === undefined ? { shield } : { shield, learning }
  }

  async #learn(site: string, origin: string, current: PeerId | undefined, isFresh = false) {
    const key = `${site} ${origin}`
    const [chooser] = rendezvous(key, idsOf(this.#edgesOf(site)), 1)
    const answer =
      chooser === undefined ? {} : await this.#ask(chooser, { kind: 'choose', site, origin, isFresh })
    const shield = this.trusted(site, answer?.shield ?? current)?.peer
    this.#learned.set(key, { shield, at: this.#host.clock.now() })
    if (shield !== undefined) void this.#compareWays(site, origin, shield)
    return shield
  }

  async #compareWays(site: string, origin: string, shield: PeerId, isFresh = false) {
    const { peers, clock } = this.#host
    if (shield === peers.self) return undefined
    const key = `${shield} ${origin}`
    const before = this.#ways.get(key)
    const firstMs = peers.rttMs(shield) ?? Infinity
    const asking = this.#ask(shield, { kind: 'measure', site, origin, isFresh })
    let measuring = this.#rttTo(origin, isFresh && before !== 'quicker')
    // POSTs must not enter a way that may be dead.
    if (before === 'quicker' && !(await within(clock, Math.min(2 * firstMs + slackMs, waitMs), asking)))
      this.#ways.set(key, 'slower')
    const secondMs = (await asking)?.rttMs
    if (secondMs === undefined) measuring = this.#rttTo(origin, true)
    const way = wayOf(firstMs, secondMs, await measuring, before)
    this.#ways.set(key, way)
    return way
  }

  /** Measures once for all who ask. With `isFresh`, one more handshake confirms the result. */
  #rttTo(origin: string, isFresh = false): Promise<number | undefined> {
    const now = this.#host.clock.now()
    const last = this.#measured.get(origin)
    const known = last !== undefined && now < last.until ? last : undefined
    if (known !== undefined && (!isFresh || now < known.freshUntil)) return known.rttMs
    const rttMs = this.#measure(origin, known ? 1 : samples).then(async ms => {
      if (ms !== undefined) return Math.min(ms, (await known?.rttMs) ?? ms)
      Object.assign(entry, { until: now + noneMs, freshUntil: now })
      return undefined
    })
    const entry: Measurement = { rttMs, until: known?.until ?? now + chosenMs, freshUntil: now + lateMs }
    this.#measured.set(origin, entry)
    return rttMs
  }

  async #answer({ kind, site, origin, isFresh }: Question, from: PeerId): Promise<Answer> {
    const { sites, clock, peers } = this.#host
    const edges = idsOf(sites.trustedEdgesOf(site))
    if (!edges.includes(from))
      throw new Fault('access/denied', `the owner of ${site} does not admit that edge`)
    if (kind !== 'choose') return { rttMs: await this.#rttTo(origin, isFresh) }
    const key = `${site} ${origin}`
    const known = this.#chosen.get(key)
    const current = edges.find(peer => peer === known?.shield)
    // An edge that was away, or that the origin refused, may be the nearest one.
    const validMs = !isFresh && edges.every(edge => known?.among.has(edge)) ? chosenMs : noneMs
    if (current !== undefined && clock.now() - known!.at < validMs) return { shield: current }
    const choosing = this.#flights.join(`choose ${key}`, async () => {
      const among = new Set(edges)
      const measure = async (edge: PeerId) => {
        const answer = await this.#ask(edge, { kind: 'measure', site, origin, isFresh: true })
        if (answer?.rttMs === undefined) among.delete(edge)
        return answer?.rttMs
      }
      // While the origin is down, the shield keeps its stale responses.
      const shield =
        (await nearestToOrigin(edges, { measure, rttBetweenMs: peers.rttBetweenMs }, current)) ?? current
      this.#chosen.set(key, { shield, among, at: clock.now() })
      return shield
    })
    return { shield: current === undefined || isFresh ? await choosing : current }
  }

  /** Returns undefined after a Fault, and if the answer is late. */
  #ask(peer: PeerId, asked: Question): Promise<Answer | undefined> {
    const { peers, clock } = this.#host
    const answered = peer === peers.self ? this.#answer(asked, peer) : this.#askOther(peer, asked)
    return within(clock, waitMs, answered.catch(withoutFault))
  }
}

/** The shield saves the handshakes and the slow start of the long leg, which is worth a small detour. */
function wayOf(firstMs: number, secondMs?: number, directMs?: number, before?: ShieldWay): ShieldWay {
  // An origin that is down says nothing about the ways, but the shield may have stale copies.
  if (directMs === undefined && secondMs === undefined)
    return before === 'only' || before === 'quicker' ? before : 'slower'
  if (directMs === undefined) return 'only'
  if (secondMs === undefined) return 'broken'
  const isFar = secondMs > farShield.rttMs && Number.isFinite(firstMs)
  if (isFar && firstMs + secondMs > farShield.detour * directMs + marginMs) return 'detour'
  const isQuicker = secondMs + marginMs < directMs / 2 && firstMs + secondMs < detourMax * directMs + marginMs
  return isQuicker ? 'quicker' : 'slower'
}

const idsOf = (edges: readonly Peer[]): PeerId[] => edges.map(({ peer }) => peer)
