// What this peer knows about itself and other members, and how an update changes it.
//
// Every update goes through `apply`, including this peer's own results. There is therefore one order of
// precedence (`member.ts`), one place that starts and ends suspicions, and one that decides what is broadcast.
// A death reported by another member is treated as a suspicion, so a lie costs a refutation and not a member.

import type { PeerId } from '../peer-id.ts'
import { type Accusation, isValidAccusation, signAccusation } from './accusation.ts'
import { BroadcastQueue } from './broadcast-queue.ts'
import { Damping } from './flap-damping.ts'
import { accusationBytes } from './frame-format.ts'
import type { Awareness } from './local-health.ts'
import {
  accusersMax,
  hasValidSignature,
  incarnationMax,
  isLive,
  type Member,
  overrides,
  shortIdOf,
  signMember,
  type Update,
} from './member.ts'
import { MemberTable } from './member-table.ts'
import type { MembershipEvent, Refusal } from './membership-event.ts'
import type { MembershipOptions, MembershipTuning } from './membership-options.ts'
import { ProbeOrder } from './probe-order.ts'
import { ReplayProtection } from './replay-protection.ts'
import { Suspicions } from './suspicion.ts'

/** Number of refutations that can happen while an accusation travels; an older accusation is a replay. */
const refutationsInFlight = 2
/** Checking a suspect costs every member a ping, a load that grows with the group. Larger groups do without. */
const checkedSizeMax = 32
const noSignature = new Uint8Array(0)

export class MemberState {
  readonly table: MemberTable
  readonly suspicions: Suspicions
  readonly probeOrder: ProbeOrder
  readonly replays: ReplayProtection
  readonly #damping: Damping
  readonly #updates: BroadcastQueue<Update>
  readonly #accusations: BroadcastQueue<Accusation>
  readonly #awareness: Awareness
  readonly #options: MembershipOptions
  readonly #tuning: MembershipTuning
  readonly #ownShortId: number
  #self: Member
  #routable: readonly Member[] | undefined

  constructor(options: MembershipOptions, awareness: Awareness, now: number) {
    const { tuning } = options
    this.#options = options
    this.#tuning = tuning
    this.#awareness = awareness
    this.#self = signMember({ ...options.self, status: 'alive' }, options.sign)
    this.#ownShortId = shortIdOf(options.self.id)
    this.table = new MemberTable(tuning.membersMax, options.verify, id => this.#forget(id))
    this.replays = new ReplayProtection(now - tuning.forgetMs)
    this.suspicions = new Suspicions(tuning)
    this.probeOrder = new ProbeOrder(options.random)
    this.#damping = new Damping(tuning)
    this.#updates = new BroadcastQueue(tuning.transmitFactor)
    this.#accusations = new BroadcastQueue(tuning.transmitFactor)
  }

  get self(): Member {
    return this.#self
  }

  /** The size includes this peer. */
  get size(): number {
    return this.table.liveCount + 1
  }

  get checksSuspects(): boolean {
    return this.#tuning.isExtended && this.size <= checkedSizeMax
  }

  routableMember(id: PeerId): Member | undefined {
    return this.table.isLive(id) && !this.#damping.isDamped(id) ? this.table.get(id) : undefined
  }

  routable(): readonly Member[] {
    return (this.#routable ??= this.table.live().filter(member => !this.#damping.isDamped(member.id)))
  }

  leave(): void {
    this.#self = signMember({ ...this.#self, status: 'left' }, this.#options.sign)
  }

  /** Raises the incarnation of this peer, which other members see as `refreshed`. */
  refresh(): void {
    this.#self = signMember({ ...this.#self, incarnation: this.#self.incarnation + 1 }, this.#options.sign)
    this.#updates.add(this.#self)
  }

  /**
   * `source` is the sender of the frame. It is undefined for updates from anti-entropy, which also carry old
   * updates.
   */
  apply(update: Update, source: PeerId | undefined, now: number): MembershipEvent[] {
    if (update.id === this.#self.id) return this.#refute(update)
    const claim = this.#downgrade(update, source)
    const result = this.table.apply(claim, now)
    if (result === 'known') {
      this.#confirm(claim, update, source, now)
      return []
    }
    if (typeof result === 'string') return refused(result)
    const { before, member } = result
    this.#routable = undefined
    this.#updates.add(member)
    if (isLive(member)) this.probeOrder.add(member.id)
    if (member.status !== 'suspect') this.suspicions.end(member.id)
    const events = eventsOf(before, member)
    if (member.status !== 'suspect') return events
    this.suspicions.begin(member.id, this.size, now, this.checksSuspects)
    this.#confirm(claim, update, source, now)
    return events
  }

  /** Applies an accusation, whether received directly or through others. */
  applyAccusation(accusation: Accusation, now: number): MembershipEvent[] {
    const { id, accuser, incarnation } = accusation
    const accused = this.table.get(id)
    if (!accused || !this.table.isLive(accuser) || id === accuser) return []
    const isCurrent = Math.abs(accused.incarnation - incarnation) <= refutationsInFlight
    if (!isCurrent || !this.#damping.isNew(accusation)) return []
    if (!isValidAccusation(accusation, this.#options.verify)) return refused('forged')
    return this.#count(accusation, now)
  }

  /** Reports that this peer's probe failed. `probers` are the helpers that had no answer either. */
  accuse(id: PeerId, now: number, probers: Iterable<PeerId> = []): MembershipEvent[] {
    const member = this.table.get(id)
    if (!member || !isLive(member)) return []
    if (this.#tuning.suspicionAlpha === 0) return this.declareDead(id, now)
    const own = this.#self.id
    const accusers = [this.#ownShortId, ...Array.from(probers, shortIdOf)].slice(0, accusersMax)
    const events = this.apply({ ...member, status: 'suspect', accusers }, own, now)
    if (this.#tuning.dampingHigh === Number.POSITIVE_INFINITY) return events
    const fields = { id, incarnation: member.incarnation, accuser: own }
    const isNew = this.#damping.isNew({ ...fields, signature: noSignature })
    return isNew ? [...events, ...this.#count(signAccusation(fields, this.#options.sign), now)] : events
  }

  /** Declares a member dead when its suspicion timeout is over. */
  declareDead(id: PeerId, now: number): MembershipEvent[] {
    const member = this.table.get(id)
    return member && isLive(member) ? this.apply({ ...member, status: 'dead' }, this.#self.id, now) : []
  }

  /** Returns first a suspicion about the receiver itself (Lifeguard's buddy rule), and then queued updates. */
  updatesFor(to: PeerId, countMax: number, bytesMax: number, bytesOf: (u: Update) => number): Update[] {
    const first = this.#tuning.notifiesSuspect ? this.suspicionAbout(to) : []
    for (const update of first) bytesMax -= bytesOf(update)
    if (bytesMax < 0) return []
    const rest = this.#updates.take(countMax - first.length, bytesMax, bytesOf, this.size, first[0]?.id)
    return first.length > 0 ? [...first, ...rest] : rest
  }

  /** Returns accusations for the room that updates left in a frame. */
  accusations(countMax: number, bytesMax: number): Accusation[] {
    return this.#accusations.take(countMax, bytesMax, () => accusationBytes, this.size)
  }

  suspicionAbout(id: PeerId): Member[] {
    const member = this.table.get(id)
    return member && member.status !== 'alive' ? [member] : []
  }

  /** Applies changes caused by time alone. Call once per probe period. */
  tick(now: number): MembershipEvent[] {
    this.table.forget(now - this.#tuning.forgetMs)
    return this.#damping.restored(now).flatMap(id => this.#updateRouting(id, 'restored'))
  }

  #downgrade(claim: Update, source: PeerId | undefined): Update {
    if (claim.status !== 'dead' || source === this.#self.id || !this.table.isLive(claim.id)) return claim
    const isTrusting = !this.#tuning.isExtended && source !== undefined
    return isTrusting ? claim : { ...claim, status: 'suspect' }
  }

  /** Counts the accusers of a suspicion. A reported death is an accusation by its sender, and ends the long timeout. */
  #confirm(claim: Update, original: Update, source: PeerId | undefined, now: number): void {
    const member = this.table.get(claim.id)
    if (claim.status !== 'suspect' || member?.status !== 'suspect') return
    if (claim.incarnation !== member.incarnation || this.#tuning.confirmationsMax === 0) return
    const isDeathReport = original.status === 'dead' && source !== undefined
    const accusers = this.suspicions.confirm(
      claim.id,
      isDeathReport ? [shortIdOf(source)] : (original.accusers ?? []),
      now,
    )
    if (isDeathReport) this.suspicions.shorten(claim.id, now)
    if (accusers) this.#updates.add({ ...member, accusers })
  }

  #count(accusation: Accusation, now: number): MembershipEvent[] {
    this.#accusations.add(accusation)
    return this.#damping.accuse(accusation, now) ? this.#updateRouting(accusation.id, 'damped') : []
  }

  #updateRouting(id: PeerId, kind: 'damped' | 'restored'): MembershipEvent[] {
    const member = this.table.get(id)
    this.#routable = undefined
    return member ? [{ kind, member }] : []
  }

  #forget(id: PeerId): void {
    this.#updates.forget(id)
    this.#accusations.forget(id)
    this.#damping.forget(id)
    this.replays.forget(id)
  }

  /** Refutes an update that is worse than this peer's own state or that stems from an earlier run of it. */
  #refute(claim: Member): MembershipEvent[] {
    if (!overrides(claim, this.#self)) return []
    const own = this.#self.incarnation
    if (claim.incarnation > own && !hasValidSignature(claim, this.#options.verify)) return refused('forged')
    if (claim.incarnation >= incarnationMax) return []
    this.#self = signMember({ ...this.#self, incarnation: claim.incarnation + 1 }, this.#options.sign)
    this.#updates.add(this.#self)
    this.#awareness.worsen(1)
    return [{ kind: 'refuted', member: this.#self }]
  }
}

function eventsOf(before: Member | undefined, member: Member): MembershipEvent[] {
  const isNew = isLive(member) && !(before && isLive(before))
  const events: MembershipEvent[] = isNew ? [{ kind: 'joined', member }] : []
  if (member.status === 'alive') return isNew ? events : [{ kind: 'refreshed', member }]
  if (member.status === before?.status) return events
  const kind = ({ suspect: 'suspected', dead: 'failed', left: 'left' } as const)[member.status]
  return [...events, { kind, member }]
}

function refused(reason: Refusal): MembershipEvent[] {
  return [{ kind: 'refused', reason }]
}
