// Brings each purge to all edges, and lets an edge that has missed one notice that before it serves.
//
// The edge that accepts a purge sends it to every member. An edge that serves origins also compares its counts of
// purges with two others each second, and empties the cache of a site of which it has missed one. Each comparison is a
// lease: once that has run out, as after a pause of the process, requests wait for the next comparison. A restarted
// edge uses its saved responses only after it has caught up (purge-history.ts). docs/design/origins.md has the reasons.

import { LRUCache } from 'lru-cache'
import * as v from 'valibot'
import { batchRuns } from '../../base/concurrency/batched-runs.ts'
import { within } from '../../base/concurrency/within.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { type Infer, nonNegative, wholeNumber } from '../../base/schema.ts'
import { type Purge, purge } from '../../edge/cache/purge-request.ts'
import type { PurgeKnowledge, SavedResponses } from '../../edge/proxy/other-edges.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { Host, Peer } from '../host.ts'
import type { PurgeResult } from './api.ts'
import type { Ask, OpenExchange } from './edge-exchange.ts'
import { countsMax, PurgeCounts, purgeCount } from './purge-counts.ts'
import { PurgeHistory, type Witness, witnessesMax } from './purge-history.ts'

const { site, source, number } = purgeCount.entries
const question = v.variant('kind', [
  v.object({ kind: v.literal('purge'), site, source, number, previous: wholeNumber, purge }),
  v.object({ kind: v.literal('counts'), withinMs: nonNegative }),
])
const answer = v.object({
  counts: v.pipe(v.array(purgeCount), v.maxLength(countsMax)),
  /** Only in the answer to `counts`. */
  run: v.optional(source),
  /** Absent while the edge starts. */
  history: v.optional(source),
})

type Question = Infer<typeof question>
type Answer = Infer<typeof answer>

const turnMs = 1000
const leaseMs = 2500
/** A purge waits longer than a lease for a silent edge. */
const confirmationMs = 3500
/** A purge fails if the disk of the accepting edge needs longer. Clients wait 10 s. */
const savingMs = 8000
/** Age below which a purge is probably still in transit to this edge, and will remove only what it names. */
const travelMs = 1000
/** How long a request waits for a comparison. */
const catchUpMs = 1500
const retryMs = 200
/** After this time without a comparison, requests no longer wait for one. */
const doubtMs = 10_000
/** Comparisons end after this time without a request for an origin. */
const activeMs = 600_000
/** How long saved responses wait for the other edges, as after a power cut of all. */
const verdictMs = 600_000
const never = Number.POSITIVE_INFINITY

export interface PurgeLease {
  readonly knows: PurgeKnowledge
  readonly endsAt: number
}

export class Purges {
  readonly #host: Host
  readonly #ask: Ask<Question, Answer>
  readonly #counts = new PurgeCounts()
  readonly #source: string
  #number = 0
  #apply: (label: string, purge: Purge) => void = () => {}
  /** Start time of the last successful comparison with each edge. */
  readonly #comparedAt = new Map<PeerId, number>()
  /** Edges in round-robin order, least recently asked first. */
  #turns = new Set<PeerId>()
  #usedAt = -never
  #leaseEndsAt = -never
  #failingSince = never
  #catchingUp: Promise<boolean> | undefined
  /** Undefined until `resume`. */
  #history: PurgeHistory | undefined
  #save = async (): Promise<void> => {}
  /** Edges that have answered since the start; undefined once the saved responses are judged. */
  #heard: Map<PeerId, Witness | undefined> | undefined = new Map()
  /** Owners of the sites that were purged while this edge was down, by a registry that may still have lagged. */
  readonly #ownersAtStart = new LRUCache<string, string>({ maxSize: countsMax, sizeCalculation: () => 1 })
  #isStopped = false

  constructor(host: Host, openExchange: OpenExchange) {
    this.#host = host
    this.#source = `${host.peers.self.slice(-12)}_${Math.round(host.date()).toString(36)}`
    this.#ask = openExchange({ question, answer }, asked => this.#answer(asked))
    this.#followMembers()
    host.peers.onChange(() => this.#followMembers())
    host.peers.onChange(() => this.#followOwners())
    host.stack.defer(() => void (this.#isStopped = true))
    host.every(turnMs, 'comparing purges', async () => {
      if (host.clock.now() - this.#usedAt < activeMs) void this.#compare(turnMs)
    })
  }

  onPurge(apply: (label: string, purge: Purge) => void): void {
    this.#apply = apply
  }

  /** Continues the counts of the last run. Call it after `onPurge`, and before the edge serves. */
  resume(saved: SavedResponses): void {
    const { clock, log } = this.#host
    const history = (this.#history = new PurgeHistory(saved.purges, this.#source))
    for (const mark of history.marks) this.#counts.raise(mark, clock.now() - activeMs)
    this.#save = batchRuns(() => saved.save(history.text(this.#counts.marks())))
    const judged = saved.hasEarlierResponses ? this.#judge(history) : Promise.resolve(true)
    const decide = (isTrusted: boolean): void => {
      if (this.#isStopped) return
      if (!isTrusted)
        log.info('dropping the saved cache, because no other edge knows all purges since the stop')
      saved.decide(isTrusted)
      for (const [peer, witness] of this.#heard!) history.note(peer, witness)
      history.keepOnly(this.#registered())
      this.#heard = undefined
      this.#saveSoon()
    }
    void judged.then(decide)
  }

  /** Fault state/unwritten if this edge could serve the responses again after a restart. */
  async start(label: string, named: Purge): Promise<PurgeResult> {
    const { peers, clock } = this.#host
    const own = { site: label, source: this.#source }
    const previous = this.#counts.numberOf(own)
    const message = { ...own, kind: 'purge', number: ++this.#number, previous, purge: named } as const
    const saving = within(clock, savingMs, this.#answer(message))
    const outcomeAt = async ({ peer }: Peer): Promise<keyof PurgeResult> => {
      const outcome = peer === peers.self || (await this.#askFor(confirmationMs, peer, message))
      return outcome ? 'confirmed' : 'unconfirmed'
    }
    const edges = peers.members()
    const [outcomes, saved] = await Promise.all([Promise.all(edges.map(outcomeAt)), saving])
    if (saved === undefined)
      throw new Fault('state/unwritten', `the edge could not save the purge within ${savingMs / 1000} s`, {
        hint: 'The responses are no longer served, but a crash could bring them back. Check the disk, and purge again.',
      })
    const having = (wanted: keyof PurgeResult): string[] =>
      edges.filter((_, i) => outcomes[i] === wanted).map(({ address }) => address)
    return {
      confirmed: having('confirmed'),
      unconfirmed: having('unconfirmed'),
    }
  }

  /** Returns a promise only if the edge has to ask others first. */
  knowsAll(): true | 'cut off' | Promise<boolean> {
    const now = (this.#usedAt = this.#host.clock.now())
    if (now < this.#leaseEndsAt) return true
    // An edge cannot tell whether the others are dead, or accept purges that do not reach it.
    if (this.#turns.size === 0) return this.#host.peers.registered().length > 1 ? 'cut off' : true
    if (now > this.#failingSince + doubtMs) return 'cut off'
    return (this.#catchingUp ??= this.#compare(catchUpMs).finally(() => {
      this.#catchingUp = undefined
    }))
  }

  /** Like `knowsAll`, for another thread. A change of the members ends the lease early. */
  async lease(): Promise<PurgeLease> {
    const knows = await this.knowsAll()
    const now = this.#host.clock.now()
    if (knows !== true) return { knows, endsAt: knows ? now + turnMs : now }
    const isAlone = this.#turns.size === 0 && now >= this.#leaseEndsAt
    return { knows, endsAt: isAlone ? now + leaseMs : this.#leaseEndsAt }
  }

  /** Describes the purges of a site that another edge may not have received yet. */
  recentOf(label: string): string {
    const recent = this.#counts
      .changedWithin(doubtMs, this.#host.clock.now())
      .filter(one => one.site === label)
    return recent.map(one => `${one.source}=${one.number}`).join(' ')
  }

  /** Whether this edge has applied what `recentOf` returned at another one. */
  hasAll(label: string, recent: string): boolean {
    return [...recent.matchAll(/(\w+)=(\d+)/g)].every(
      ([, name, last]) => this.#counts.numberOf({ site: label, source: name! }) >= Number(last),
    )
  }

  async #answer(asked: Question): Promise<Answer> {
    const { clock, sites } = this.#host
    if (asked.kind === 'counts') {
      const counts = this.#counts.changedWithin(asked.withinMs, clock.now())
      return { counts, run: this.#source, ...(this.#history && { history: this.#history.id }) }
    }
    // An edge that is starting has served nothing, and learns of the purge by its first comparison.
    if (this.#history !== undefined && sites.ownerOf(asked.site) !== undefined) {
      this.#apply(asked.site, this.#counts.numberOf(asked) < asked.previous ? { all: true } : asked.purge)
      this.#counts.raise(asked, clock.now())
      await this.#save()
    }
    return { counts: [] }
  }

  #saveSoon(): void {
    void this.#save().catch(withoutFault)
  }

  #registered(): PeerId[] {
    const { peers } = this.#host
    return peers.registered().flatMap(({ peer }) => (peer === peers.self ? [] : peer))
  }

  /** Compares with the live edges until it is clear whether every purge since the last run is applied. */
  async #judge(history: PurgeHistory): Promise<boolean> {
    const { peers, clock } = this.#host
    const heard = this.#heard!
    const beganAt = clock.now()
    while (clock.now() < beganAt + verdictMs && !this.#isStopped) {
      const others = peers.members().filter(({ peer }) => peer !== peers.self)
      const first = others.filter(({ peer }) => history.has(peer))
      const asked = new Set([...first, ...peers.nearest(others, witnessesMax)].map(({ peer }) => peer))
      await Promise.all([...asked.difference(heard)].map(peer => this.#compareWith(peer, catchUpMs)))
      const verdict = history.judge(heard, this.#registered())
      if (verdict !== undefined) return verdict
      await new Promise<void>(resolve => clock.after(retryMs, resolve))
    }
    return false
  }

  /** Repeats a missed purge that was applied to the responses of another owner, or of none. */
  #followOwners(): void {
    for (const [label, owner] of [...this.#ownersAtStart]) {
      if ((this.#host.sites.ownerOf(label) ?? '') === owner) continue
      this.#ownersAtStart.delete(label)
      this.#apply(label, { all: true })
    }
  }

  #followMembers(): void {
    const { peers } = this.#host
    if (this.#heard === undefined && this.#history!.keepOnly(this.#registered())) this.#saveSoon()
    const others = new Set(peers.members().map(({ peer }) => peer))
    others.delete(peers.self)
    const joined = others.difference(this.#turns)
    // After a split of the network, the edges that return know what this one has missed.
    if (joined.size > 0 && (this.#turns.size === 0 || this.#failingSince !== never)) {
      this.#leaseEndsAt = -never
      this.#failingSince = never
    }
    this.#turns = new Set([...joined, ...[...this.#turns].filter(peer => others.has(peer))])
    for (const peer of this.#comparedAt.keys()) if (!others.has(peer)) this.#comparedAt.delete(peer)
  }

  /** Asks a near edge, which answers quickly, and the next of all. Resolves with the first success. Never rejects. */
  async #compare(ms: number): Promise<boolean> {
    const { peers, clock } = this.#host
    const [next] = this.#turns
    if (next === undefined) return true
    this.#turns.delete(next)
    this.#turns.add(next)
    const others = peers.members().filter(({ peer }) => peer !== peers.self && peer !== next)
    const asked = [next, ...peers.nearest(others, 1).map(({ peer }) => peer)]
    const succeeded = Promise.withResolvers<boolean>()
    const all = asked.map(async peer => (await this.#compareWith(peer, ms)) && succeeded.resolve(true))
    const isCompared = await Promise.race([succeeded.promise, Promise.all(all).then(() => false)])
    this.#failingSince = isCompared ? never : Math.min(this.#failingSince, clock.now())
    return isCompared
  }

  async #compareWith(peer: PeerId, ms: number): Promise<boolean> {
    const { clock, sites } = this.#host
    const beganAt = clock.now()
    const youngMs = beganAt < this.#leaseEndsAt && this.#heard === undefined ? travelMs : 0
    const since = this.#heard?.has(peer) === false ? undefined : this.#comparedAt.get(peer)
    const withinMs = since === undefined ? Number.MAX_SAFE_INTEGER : beganAt - since + 2 * travelMs + ms
    const outcome = await this.#askFor(ms, peer, { kind: 'counts', withinMs })
    if (outcome === undefined) return false
    const newer = outcome.counts.filter(
      one => one.ageMs >= youngMs && one.number > this.#counts.numberOf(one),
    )
    if (this.#heard !== undefined)
      for (const one of newer) this.#ownersAtStart.set(one.site, sites.ownerOf(one.site) ?? '')
    const missed = newer.filter(one => sites.ownerOf(one.site))
    for (const label of new Set(missed.map(one => one.site))) this.#apply(label, { all: true })
    for (const one of missed) this.#counts.raise(one, clock.now())
    if (missed.length > 0) this.#saveSoon()
    this.#noteWitness(peer, outcome, missed)
    this.#comparedAt.set(peer, beganAt)
    this.#leaseEndsAt = Math.max(this.#leaseEndsAt, beganAt + leaseMs)
    return true
  }

  #noteWitness(peer: PeerId, { counts, run, history }: Answer, missed: Answer['counts']): void {
    if (run !== undefined && history === undefined) return
    const witness = run === undefined || history === undefined ? undefined : { run, history }
    // A full table may have dropped further counts that this edge lacks.
    const mayHaveForgotten = counts.length === countsMax && missed.includes(counts.at(-1)!)
    if (this.#heard !== undefined) this.#heard.set(peer, mayHaveForgotten ? undefined : witness)
    else if (this.#history!.note(peer, witness)) this.#saveSoon()
  }

  /** Repeats a question for up to `ms`, because the stream to an edge that has restarted fails once. */
  #askFor(ms: number, peer: PeerId, asked: Question): Promise<Answer | undefined> {
    const { clock, log } = this.#host
    const endsAt = clock.now() + ms
    return new Promise(resolve => {
      const cancel = clock.after(ms, () => resolve(undefined))
      const finish = (outcome: Answer): void => {
        cancel()
        resolve(outcome)
      }
      const attempt = (): void =>
        void this.#ask(peer, asked).then(finish, err => {
          if (!isFault(err)) log.error({ err }, 'a message about purges failed because of a bug')
          else if (clock.now() + retryMs < endsAt) clock.after(retryMs, attempt)
        })
      attempt()
    })
  }
}
