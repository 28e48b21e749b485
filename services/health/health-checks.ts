// The health of origins, records, services and applications (docs/design/operation.md).
//
//   sources ─► targets ─► prober, at three edges ─► verdicts ─► all edges ─► agreement ─► DNS, reports

import { hash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { notChecked } from '../../base/health-checks/check-results.ts'
import { rendezvous } from '../../base/rendezvous-hash.ts'
import type { BaseHost, Peer } from '../host.ts'
import { type Agreement, agree, type Vote } from './agree.ts'
import type { TargetHealth, TargetKind } from './api/health.ts'
import { HealthStates } from './health-states.ts'
import { Prober } from './prober.ts'
import type { Standing, Target, Verdict } from './target.ts'
import { idLength, VerdictExchange } from './verdict-exchange.ts'

/** Returns the same array until a target changes. */
export type TargetSource = () => readonly Target[]

interface Observed {
  readonly id: string
  readonly target: Target
  readonly observers: readonly string[]
  /** After this time, an observer that has not reported no longer counts. */
  readonly awaitedUntilAt: number
}

export const observersMax = 3
const roundMs = 1000
/** Changes within this time are reviewed together. A review looks at all targets, so with many it waits longer. */
const reviewMsFor = (targets: number): number => Math.max(50, targets / 20)
const awaitedMs = 25_000
/** Twice the number of services that an edge holds. */
const rememberedMax = 40_000

const unobserved = notChecked('no edge can check it')

export class HealthChecks {
  readonly #host: BaseHost
  readonly #states: HealthStates
  readonly #prober: Prober
  readonly #exchange: VerdictExchange
  readonly #sources: TargetSource[] = []
  readonly #listeners: { readonly kind: TargetKind; readonly action: (target: Target) => void }[] = []
  readonly #chosen = new LRUCache<string, readonly string[]>({
    maxSize: rememberedMax,
    sizeCalculation: () => 1,
  })
  #observed = new Map<string, Observed>()
  #lists: readonly (readonly Target[])[] = []
  #members: readonly Peer[] = []
  #isStale = true
  #isUnsettled = false
  #cancelReview: (() => void) | undefined

  private constructor(host: BaseHost, states: HealthStates) {
    this.#host = host
    this.#states = states
    const onChange = (): void => this.#reviewSoon()
    this.#exchange = new VerdictExchange(host, onChange)
    this.#prober = new Prober({
      clock: host.clock,
      contextOf({ key }) {
        const { standing, hasPassed = false } = states.get(key) ?? {}
        return { isFailing: standing === 'failing', hasPassed }
      },
      onChange,
      onBug: err => host.log.error({ err }, 'a health check failed because of a bug'),
    })
    host.peers.onChange(() => {
      this.#isStale = true
    })
    host.stack.defer(() => this.#cancelReview?.())
    host.every(roundMs, 'checking health', async () => this.#round())
  }

  static async open(host: BaseHost): Promise<HealthChecks> {
    return new HealthChecks(host, await HealthStates.open(host))
  }

  add(source: TargetSource): void {
    this.#sources.push(source)
  }

  /** Calls `action` when the health of a target of this kind has changed. */
  onChange(kind: TargetKind, action: (target: Target) => void): void {
    this.#listeners.push({ kind, action })
  }

  /** Returns the agreed health of all targets, failing ones first. */
  list(): readonly TargetHealth[] {
    if (this.#hasOtherTargets()) this.#review()
    return this.#states.list()
  }

  /** Returns the healthy targets that fail only at the edge with this address. */
  failingOnlyAt(edge: string): TargetHealth[] {
    return this.#states.failingOnlyAt(edge)
  }

  healthOf(key: string): TargetHealth | undefined {
    return this.#states.get(key)?.health
  }

  standingOf(key: string): Standing {
    return this.#states.get(key)?.standing ?? 'good'
  }

  #round(): void {
    if (this.#isUnsettled || this.#isStale || this.#hasOtherTargets()) this.#review()
    this.#prober.round()
    this.#exchange.share(this.#observed.size > 0)
    this.#states.round()
  }

  #reviewSoon(): void {
    if (this.#host.stack.disposed) return
    this.#cancelReview ??= this.#host.clock.after(reviewMsFor(this.#observed.size), () => {
      this.#cancelReview = undefined
      this.#review()
      this.#exchange.share(this.#observed.size > 0)
    })
  }

  #hasOtherTargets(): boolean {
    return this.#sources.some((source, i) => source() !== this.#lists[i])
  }

  #review(): void {
    const { peers } = this.#host
    if (peers.members() !== this.#members) {
      this.#members = peers.members()
      this.#chosen.clear()
      this.#isStale = true
    }
    if (this.#isStale || this.#hasOtherTargets()) this.#assign()
    const own: [string, Verdict][] = []
    const changed: Target[] = []
    const addresses = new Map(this.#members.map(({ peer, address }) => [peer, address]))
    this.#isUnsettled = false
    for (const one of this.#observed.values()) {
      const { key } = one.target
      const verdict = one.observers.includes(peers.self) ? this.#prober.verdictOf(key) : undefined
      if (verdict !== undefined) own.push([one.id, verdict])
      const agreement = this.#agreementOn(one, addresses)
      if (agreement !== undefined && this.#states.set(key, agreement)) changed.push(one.target)
    }
    this.#exchange.setVerdicts(own)
    this.#states.weighFailures([...this.#observed.values()].map(({ target }) => target))
    for (const { kind, action } of this.#listeners)
      for (const target of changed) if (target.about.kind === kind) action(target)
  }

  #assign(): void {
    const { peers, clock } = this.#host
    const all = this.#members.map(({ peer }) => peer)
    const observersOf = (target: Target): readonly string[] => {
      if (target.given !== undefined) return []
      if (target.observers !== undefined) return target.observers()
      const { key, observerKey = key } = target
      const found = this.#chosen.get(key) ?? rendezvous(observerKey, all, observersMax)
      this.#chosen.set(key, found)
      return found
    }
    const observe = (target: Target): Observed => {
      const before = this.#observed.get(target.key)
      const observers = observersOf(target)
      const isSame = before?.observers === observers || before?.observers.join() === observers.join()
      return {
        id: before?.id ?? hash('sha256', target.key).slice(0, idLength),
        target,
        observers,
        awaitedUntilAt: before && isSame ? before.awaitedUntilAt : clock.now() + awaitedMs,
      }
    }
    this.#isStale = false
    this.#lists = this.#sources.map(source => source())
    this.#observed = new Map(this.#lists.flat().map(target => [target.key, observe(target)]))
    this.#states.setTargets(this.#observed)
    this.#prober.setTargets(
      [...this.#observed.values()]
        .filter(({ target, observers }) => target.isAlwaysChecked || observers.includes(peers.self))
        .map(({ target }) => target),
    )
  }

  #agreementOn(one: Observed, addresses: ReadonlyMap<string, string>): Agreement | undefined {
    const { id, target, observers } = one
    const { peers, clock } = this.#host
    if (observers.length === 0) {
      // An edge that has just started knows no other edges yet.
      const isEarly = target.given === undefined && clock.now() < one.awaitedUntilAt
      this.#isUnsettled ||= isEarly
      const verdict = target.given ?? target.unobserved ?? unobserved
      return isEarly ? undefined : { ...verdict, standing: verdict.state === 'failing' ? 'failing' : 'good' }
    }
    const verdictAt = (peer: string): Vote['verdict'] | undefined => {
      const verdict =
        peer === peers.self ? this.#prober.verdictOf(target.key) : this.#exchange.verdictAt(peer, id)
      if (verdict !== undefined) return verdict
      if (clock.now() >= one.awaitedUntilAt) return undefined
      this.#isUnsettled = true
      return 'awaited'
    }
    const votes = observers.flatMap(peer => {
      const verdict = verdictAt(peer)
      return verdict === undefined ? [] : { edge: addresses.get(peer) ?? peer, verdict }
    })
    return agree(votes, this.standingOf(target.key) === 'failing', target.isReplicated)
  }
}
