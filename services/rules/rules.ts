// The rules that are in force for each site at this edge. docs/design/publishing.md has the reasons.

import { LRUCache } from 'lru-cache'
import { toHex } from '../../base/bytes.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { ClientLimits } from '../../edge/rules/client-limits.ts'
import { decodeRule } from '../../edge/rules/encoded-rule.ts'
import { type PackedRule, type PackedRules, packRules, packSiteRule } from '../../edge/rules/packed-rules.ts'
import { keepsOut, type SiteRule } from '../../edge/rules/site-rule.ts'
import { publicKeyOf } from '../../overlay/peer-id.ts'
import type { BaseHost } from '../host.ts'
import type { ValueStore } from '../key-value/value-store.ts'
import type { SharedStatements } from '../statement-exchange.ts'
import type { SiteTrust } from '../trust/site-trust.ts'
import { isInForce, isPass, type RuleChange } from './api.ts'
import { FirstComparison } from './first-comparison.ts'
import { type AnyChange, isUnderstood, isUnknownProtection, type StoredChange } from './later-rules.ts'
import { MissingRules } from './missing-rules.ts'
import { isPossible, ownerOfRules, ruleKind, sizeOf } from './rule-statements.ts'

interface Snapshot {
  readonly changes: readonly RuleChange[]
  readonly packed: PackedRules | 'unknown' | undefined
  /** Earliest expiry of a rule. */
  readonly endsAt: number
}

const turnMs = 250
/** For an edge that has no rule to end, and no other edge to hear of one from. */
const idleTurnMs = 1000
/** How long the start, and then visitors, wait for the first comparison. */
const waitMs = 10_000

export class RuleStore {
  /** Has the passwords and other secrets of sites, encrypted. It opens later than the rules. */
  secretStore: ValueStore | undefined
  readonly limits = new ClientLimits()
  readonly #host: BaseHost
  readonly #first: FirstComparison
  readonly #snapshots = new Map<string, Snapshot>()
  readonly #packed = new WeakMap<RuleChange, PackedRule>()
  readonly #changed = new Set<string>()
  readonly #missing = new MissingRules()
  readonly #early = new LRUCache<string, readonly [string, StoredChange]>({
    maxSize: 1024 * 1024,
    sizeCalculation: ([, change]) => sizeOf(change),
  })
  readonly #listeners: ((labels?: readonly string[]) => void)[] = []
  #statements!: SharedStatements<StoredChange>
  #waiting: PromiseWithResolvers<void> | 'ended' | undefined
  #isKnown = false
  #date: number
  onPassword = async (_label: string): Promise<unknown> => undefined

  /** A private network has no `trust`. */
  static async open(host: BaseHost, trust?: Pick<SiteTrust, 'keysOf'>): Promise<RuleStore> {
    const store = new RuleStore(host)
    await store.#open(trust)
    return store
  }

  private constructor(host: BaseHost) {
    this.#host = host
    this.#date = host.date()
    this.#first = new FirstComparison(host, edge => this.#statements.compareWith(edge))
  }

  async #open(trust: Pick<SiteTrust, 'keysOf'> | undefined): Promise<void> {
    this.#statements = await this.#host.statements.open({
      ...ruleKind(this.#host, {
        changesOf: label => this.changesOf(label),
        now: () => this.now(),
        onEarly: (label, change) => this.#early.set(change.signature, [label, change]),
      }),
      isFor: (label, change, peer) =>
        !trust || !isPass(change) || trust.keysOf(label).has(`0x${toHex(publicKeyOf(peer))}`),
      isCurrent: () => this.#first.isDone && this.#missing.isEmpty,
      onNoRoom: (label, change) => this.#noteMissing(label, change),
      onAdded: (label, { id, rule }) => {
        this.#missing.delete(label, id)
        this.#snapshots.delete(label)
        // A comparison may bring hundreds of rules, so the next turn announces them together.
        this.#changed.add(label)
        if (rule?.action === 'password' && this.#isKnown) void this.onPassword(label).catch(withoutFault)
      },
    })
    this.#host.sites.onChange(labels => this.#chainChanged(labels))
  }

  /** Call it when all kinds of statements are open. Resolves when the edge should open its ports. */
  async start(): Promise<void> {
    const host = this.#host
    const attempt = (): Promise<void> => this.#first.attempt().then(() => this.#announce())
    const begun = attempt()
    const fetchMs = (): number => (this.#first.isDone ? 60_000 : turnMs)
    const isIdle = (): boolean =>
      this.#isKnown && this.#snapshots.size === 0 && host.peers.registered().length === 1
    host.every(fetchMs, 'fetching the rules of sites', () => begun.then(attempt))
    host.every(
      () => (isIdle() ? idleTurnMs : turnMs),
      'applying the rules of sites',
      async () => this.#announce(),
    )
    await (this.#first.isRegistered ? this.pending() : begun)
  }

  /** Without `labels`, the rules of every site may have changed. */
  onChange(listener: (labels?: readonly string[]) => void): void {
    this.#listeners.push(listener)
  }

  /** Returns the date. It stands still while the clock is wrong, so that no rule ends early. */
  now(): number {
    return this.#host.isClockRight() ? (this.#date = this.#host.date()) : this.#date
  }

  /** Whether this edge has the rules of all sites. */
  get isKnown(): boolean {
    return this.#isKnown
  }

  /** Returns a promise while requests should wait for the first comparison. */
  pending(): Promise<void> | undefined {
    if (this.#isKnown || this.#waiting === 'ended') return undefined
    if (this.#waiting === undefined) {
      this.#waiting = Promise.withResolvers()
      this.#host.clock.after(waitMs, () => this.#endWaiting())
    }
    return this.#waiting.promise
  }

  /** Returns the same object until the rules of the site change. */
  of(label: string): PackedRules | 'unknown' | undefined {
    return this.#knows(label) ? this.#snapshotOf(label)?.packed : 'unknown'
  }

  inForce(label: string): { id: string; rule: SiteRule }[] {
    return (this.#snapshotOf(label)?.changes ?? []).map(({ id, rule }) => ({ id, rule: decodeRule(rule!) }))
  }

  isRestricted(label: string): boolean {
    return (
      this.of(label) === 'unknown' ||
      this.#snapshotOf(label)?.changes.some(({ rule }) => keepsOut(rule!)) === true
    )
  }

  /** Oldest first. */
  changesOf(label: string): AnyChange[] {
    const owner = ownerOfRules(this.#host, label)
    const changes = this.#statements.of(label).filter(change => change.owner === owner)
    return changes.sort((a, b) => a.at - b.at || (a.id < b.id ? -1 : 1))
  }

  /** Fault net/unreachable, so that commands try another edge. */
  async requireKnown(): Promise<void> {
    await this.pending()
    this.#statements.requireIntact()
    if (!this.#first.isDone)
      throw new Fault('net/unreachable', 'this edge has not fetched the rules of sites yet')
  }

  /** Faults: those of `Statements.add` and `saved`. */
  async add(label: string, signed: RuleChange): Promise<void> {
    const change = { ...signed, owner: ownerOfRules(this.#host, label) }
    const verdict = this.#statements.add(label, change)
    if (verdict === 'unproven')
      throw new Fault('access/denied', 'the signer has lost the right during this request')
    this.#announce()
    await Promise.all([
      this.#statements.saved(),
      verdict === 'new' && this.#statements.spread(label, change),
      change.rule?.action === 'password' && this.onPassword(label).catch(withoutFault),
    ])
  }

  #knows(label: string): boolean {
    return this.#isKnown && !this.#missing.has(label) && !this.#statements.hasUnreadable(label)
  }

  #noteMissing(label: string, change: StoredChange): void {
    const wasClosed = this.#missing.has(label)
    if (change.rule === undefined) this.#missing.delete(label, change.id)
    else this.#missing.add(label, change, this.now())
    if (wasClosed === this.#missing.has(label)) return
    this.#changed.add(label)
    if (!wasClosed) this.#host.log.warn(`${label} is closed at this edge, which has no room for its rules`)
  }

  #snapshotOf(label: string): Snapshot | undefined {
    if (this.#snapshots.has(label) || this.#statements.of(label).length === 0)
      return this.#snapshots.get(label)
    const now = this.now()
    const inForce = this.changesOf(label).filter(change => isInForce(change, now))
    const unknown = inForce.find(isUnknownProtection)
    if (unknown !== undefined)
      this.#host.log.warn(`${label} is closed at this edge: its rule ${unknown.id} needs a later release`)
    const changes = inForce.filter(isUnderstood)
    for (const change of changes)
      if (!this.#packed.has(change))
        this.#packed.set(change, packSiteRule(change.id, decodeRule(change.rule!)))
    const packed = changes.length === 0 ? undefined : packRules(changes.map(one => this.#packed.get(one)!))
    const snapshot: Snapshot = {
      changes,
      packed: unknown === undefined ? packed : 'unknown',
      endsAt: Math.min(...inForce.map(({ rule }) => rule!.expiresAt ?? Infinity)),
    }
    this.#snapshots.set(label, snapshot)
    return snapshot
  }

  /** Runs before the edge serves what the block has published. */
  #chainChanged(labels: Iterable<string>): void {
    for (const label of this.#host.isPrivateNetwork ? [] : labels) this.#snapshots.delete(label)
    for (const [label, change] of [...this.#early.values()]) {
      if (!isPossible(this.#host, label, change)) continue
      this.#early.delete(change.signature)
      try {
        this.#statements.add(label, change)
      } catch (error) {
        if (!isFault(error)) throw error
        if (error.code === 'store/full' && this.#host.sites.may(change.by, 'manage', label))
          this.#noteMissing(label, change)
      }
    }
    this.#announce()
  }

  #announce(): void {
    const now = this.now()
    for (const [label, { endsAt }] of this.#snapshots) {
      if (endsAt > now) continue
      this.#snapshots.delete(label)
      this.#changed.add(label)
    }
    for (const label of this.#missing.prune(now, one => ownerOfRules(this.#host, one)))
      this.#changed.add(label)
    // An unregistered edge of an open network is in no DNS answer, and has only what is public anyway.
    const isCurrent = this.#first.isDone || !(this.#host.isPrivateNetwork || this.#first.isRegistered)
    const wasKnown = this.#isKnown
    this.#isKnown = isCurrent && this.#statements.isIntact()
    if (this.#first.isDone) this.#endWaiting()
    const labels = wasKnown === this.#isKnown ? [...this.#changed] : undefined
    this.#changed.clear()
    if (labels?.length !== 0) for (const listener of this.#listeners) listener(labels)
  }

  #endWaiting(): void {
    if (typeof this.#waiting === 'object') this.#waiting.resolve()
    this.#waiting = 'ended'
  }
}
