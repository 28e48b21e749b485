// The structure half of the P-Grid as a state machine: this peer's position in the trie and its references on
// the other side of each bit (P-Grid, Aberer 2001; data-driven, VLDB 2005).
//
// The trie is not planned. Peers start exchanges with random partners, share their references and decide their
// paths (`exchange.ts`). The result is a tree whose partitions have a similar number of records and a minimum
// number of peers. A new peer copies a partner; so does a peer that moves to a partition with too few peers
// (`balance.ts`). Records follow the paths (`record-handoff.ts`), and dead partitions are taken over
// (`dead-partition.ts`). An exchange is one request and one answer, and a peer decides nothing else while it
// waits, so both sides decide on the same data. Rejected: a ring of hashes (no range queries), and computing
// all positions from the member list (half of all records would move when two peers disagree about a member).

import { integerBelow, sample } from '../../../base/random.ts'
import type { PeerId } from '../../peer-id.ts'
import type { Effect, StateMachine } from '../../state-machine.ts'
import { commonBits, type GridKey, type Path, pathBitsMax, sibling } from '../path.ts'
import { nearest, RoutingTable } from '../routing-table.ts'
import type { GridView, Reference } from '../view.ts'
import { informedOfMove } from './announcement.ts'
import { Balance } from './balance.ts'
import { DeadPartitions, isThin } from './dead-partition.ts'
import { byData, decide, descend, type PeerState, peersAfter, type SplitRule } from './exchange.ts'
import { ExchangeBackoff } from './exchange-backoff.ts'
import {
  counts,
  type Exchange,
  type ExchangeAnswer,
  type ExchangeRequest,
  isNeededBy,
  localStateAt,
  partnerOf,
  stateOf,
} from './exchange-partner.ts'
import { Members, referenceTo } from './members.ts'
import { PartitionCopy } from './partition-copy.ts'
import { keepNearer, pageOf, RecordHandoff } from './record-handoff.ts'
import type { StructureOptions, StructureTuning } from './structure-options.ts'
import { knownMax, type StructureMessage } from './structure-wire.ts'

/** `placed`: it has a position and the records for it. `refused`: a frame was ignored. */
export type StructureEvent =
  { kind: 'placed' | 'moved'; before: Path; after: Path } | { kind: 'refused'; reason: 'forged' | 'unasked' }

export type StructureEffect = Effect<StructureMessage, StructureEvent>
type Effects = StructureEffect[]
type ExchangeOptions = Partial<Pick<Exchange, 'wantsPosition' | 'isRandom' | 'steps'>>
type Accepted = Extract<StructureMessage, { kind: 'accepted' }>
type Pulled = Extract<StructureMessage, { kind: 'pulled' }>
type Body = StructureMessage extends infer M ? (M extends StructureMessage ? Omit<M, 'self'> : never) : never

/** Number of other new peers that a new peer asks before it concludes that there is no grid yet. */
const newPeersAskedMax = 3
/** Number of random members of which an exchange prefers an unknown one. */
const candidatesMax = 3
/** Number of peers used as first hops before this peer has a position. */
const firstHopsMax = 8
/** Share of a level that must be silent before it is repaired (correction on failure, Aberer 2004). */
const staleShareMax = 0.7

export class Structure implements StateMachine<StructureMessage, StructureEvent>, GridView {
  #self: Reference
  #peers = 1
  #isPlaced = false
  readonly #options: StructureOptions
  readonly #tuning: StructureTuning
  readonly #table: RoutingTable
  readonly #balance = new Balance()
  readonly #deadPartitions = new DeadPartitions()
  readonly #handoff: RecordHandoff
  readonly #copy: PartitionCopy
  readonly #rule: SplitRule
  #exchange: Exchange | undefined
  #newPeersAsked = new Set<PeerId>()
  readonly #members: Members
  readonly #backoff: ExchangeBackoff
  #balanceAt: number
  #handoffAt: number

  constructor(options: StructureOptions, now: number) {
    const { tuning, self, random, partition } = options
    this.#options = options
    this.#members = new Members(options.members, self.peer)
    this.#tuning = tuning
    this.#self = { peer: self.peer, host: self.host, port: self.port, path: '', revision: Math.floor(now) }
    this.#table = new RoutingTable(self.peer, tuning, options.rttMs ?? (() => undefined))
    this.#handoff = new RecordHandoff(partition)
    this.#copy = new PartitionCopy(partition, random, tuning.answerTimeoutMs)
    this.#rule = byData({ ...tuning, bitsMax: pathBitsMax })
    this.#backoff = new ExchangeBackoff(tuning.exchangeIntervalMs, tuning.idleExchangeIntervalMs, random, now)
    this.#balanceAt = now + (0.5 + random.next()) * tuning.balanceIntervalMs
    this.#handoffAt = now + tuning.idleExchangeIntervalMs
  }

  /** Returns false while this peer lacks the records of its position. Other peers then answer better. */
  isPlaced(): boolean {
    return this.#isPlaced || this.#members.count === 0
  }

  firstHops(): readonly Reference[] {
    const members = this.#members.some(firstHopsMax, this.#options.random)
    return members.map(member => referenceTo(member, this.#table.get(member.id)))
  }

  self(): Reference {
    return this.#self
  }

  references(level: number): readonly Reference[] {
    return this.#table.references(level)
  }

  responsibleFor(key: GridKey): readonly Reference[] {
    return this.#table.responsibleFor(key, peer => this.#members.has(peer))
  }

  replicas(): readonly Reference[] {
    return this.#table.replicas()
  }

  answered(peer: PeerId, tookMs: number, isOutdated: boolean): void {
    this.#table.answered(peer, tookMs, isOutdated)
  }

  silent(peer: PeerId, now: number): void {
    const reference = this.#table.get(peer)
    if (!reference) return
    this.#table.silent(peer)
    const level = commonBits(this.#self.path, reference.path) + 1
    if (this.#table.staleShare(level) >= staleShareMax) this.#backoff.reset(now)
  }

  /** Removes dead peers, and contacts new ones soon. Call `wakeAt` afterwards. */
  membersChanged(now: number): StructureEffect[] {
    const isPoorer = this.#forget(now)
    const isSmall = this.#members.count <= this.#tuning.replicasMax
    if (isPoorer || (isSmall && this.#members.all().some(({ id }) => !this.#table.get(id))))
      this.#backoff.reset(now)
    return []
  }

  wakeAt(): number {
    const { answerTimeoutMs, deadPartitionMs } = this.#tuning
    const handoffAt = this.#handoff.isWaiting ? this.#handoff.endsAt : this.#handoffAt
    if (this.#copy.isUnderWay) return Math.min(this.#copy.endsAt, handoffAt)
    if (this.#exchange) return Math.min(this.#exchange.beganAt + answerTimeoutMs, handoffAt)
    const repairAt = this.#deadPartitions.dueAt(deadPartitionMs)
    return Math.min(this.#backoff.dueAt, repairAt, this.#balanceAt, handoffAt)
  }

  wake(now: number): StructureEffect[] {
    const effects: Effects = []
    if (this.#exchange && this.#exchange.beganAt + this.#tuning.answerTimeoutMs <= now) {
      this.silent(this.#exchange.peer, now)
      this.#exchange = undefined
    }
    for (const silent of [this.#copy.silent(now), this.#handoff.silent(now)])
      if (silent !== undefined) this.silent(silent, now)
    if (!this.#exchange && !this.#copy.isUnderWay) effects.push(...this.#begin(now))
    if (this.#handoffAt <= now) effects.push(...this.#handOff(now))
    return effects
  }

  receive(message: StructureMessage, from: PeerId, now: number): StructureEffect[] {
    if (message.self.peer !== from || from === this.#self.peer) return [refused('forged')]
    this.#table.update(message.self, from, now)
    if (message.kind === 'exchange' || message.kind === 'exchange-answer')
      for (const other of message.known)
        if (this.#members.has(other.peer)) this.#table.update(other, from, now)
    switch (message.kind) {
      case 'exchange':
        return this.#onExchange(message, now)
      case 'exchange-answer':
        return this.#onExchangeAnswer(message, now)
      case 'moved': {
        const { path } = this.#self
        if (message.self.path.startsWith(path) && message.self.path !== path) this.#backoff.reset(now)
        return []
      }
      case 'handoff': {
        const versionIds = keepNearer(this.#options.partition, this.#self.path, message, now)
        if (this.#handoff.hasForeignRecords(this.#self.path)) this.#handoffAt = Math.min(this.#handoffAt, now)
        return [this.#send(from, { kind: 'accepted', call: message.call, versionIds })]
      }
      case 'accepted':
        return this.#onAccepted(message, now)
      case 'pull': {
        if (!this.#isPlaced) return [] // the copy is incomplete; other peers have all records
        const { records, next, isLast } = pageOf(this.#options.partition, message.path, message, now)
        return [this.#send(from, { kind: 'pulled', call: message.call, records, isLast, ...next })]
      }
      case 'pulled':
        return this.#onPage(message, now)
    }
  }

  /** Starts whatever is due: an exchange, or a move to another position. */
  #begin(now: number): Effects {
    const { random } = this.#options
    const effects: Effects = []
    const { path } = this.#self
    const { deadPartitionMs, nMin } = this.#tuning
    const isEmpty = (level: number): boolean =>
      level === path.length ? isThin(path, this.#table, nMin) : !this.#table.isCovered(level)
    const peers = this.replicas().length + 1
    const next = this.#deadPartitions.newPath(path, isEmpty, peers, { deadPartitionMs, random }, now)
    if (next !== undefined && next.length < path.length) return this.#join(next, now)
    if (next !== undefined) effects.push(...this.#moveTo(next, peers, now))
    else if (this.#deadPartitions.isAnyDead) this.#backoff.resetInterval()
    if (this.#balanceAt <= now) {
      this.#balanceAt = now + (0.5 + random.next()) * this.#tuning.balanceIntervalMs
      const level = this.replicas().length >= this.#tuning.nMin ? this.#balance.choose(random) : 0
      const there = level > 0 ? sample(random, this.references(level), 1)[0] : undefined
      if (there) return [...effects, this.#ask(there.peer, { wantsPosition: true }, now)]
    }
    if (this.#backoff.dueAt > now) return effects
    this.#forget(now)
    const { isForming } = this.#backoff
    this.#backoff.started(now)
    const members = this.#members.some(candidatesMax, random, this.#newPeersAsked)
    const partner = partnerOf(this.#table, members, { wantsPosition: !this.#isPlaced, isForming }, random)
    if (partner !== undefined) effects.push(this.#ask(partner.peer, partner, now))
    return effects
  }

  /** Takes over the other half of `joint`, from a peer that has it if there is one. */
  #join(joint: Path, now: number): Effects {
    const half = sibling(this.#self.path, this.#self.path.length)
    const [twin] = this.references(half.length)
    if (twin) return [this.#send(twin.peer, this.#copy.join(twin, half, joint, now))]
    return this.#moveTo(joint, this.replicas().length + 1, now)
  }

  #ask(peer: PeerId, how: ExchangeOptions, now: number): StructureEffect {
    const { random } = this.#options
    const call = integerBelow(random, 2 ** 32)
    const chance = integerBelow(random, 2 ** 32)
    const mine = this.#state()
    this.#exchange = {
      call,
      peer,
      mine,
      chance,
      beganAt: now,
      wantsPosition: false,
      isRandom: false,
      steps: 0,
      ...how,
    }
    const { wantsPosition: isNew } = this.#exchange
    return this.#send(peer, {
      kind: 'exchange',
      call,
      chance,
      ...counts(mine),
      isNew,
      known: this.#table.some(knownMax, random),
    })
  }

  #onExchange(message: ExchangeRequest, now: number): Effects {
    const mine = this.#state()
    const isBusy = this.#exchange !== undefined || this.#copy.isUnderWay || !this.#isPlaced
    const answer = this.#send(message.self.peer, {
      kind: 'exchange-answer',
      call: message.call,
      isBusy,
      crowded: this.#balance.crowded(),
      ...counts(mine),
      isNew: !this.#isPlaced,
      known: this.#table.some(knownMax, this.#options.random),
    })
    if (isBusy || message.isNew) return [answer]
    const theirs = stateOf(message)
    const { b } = decide(theirs, mine, message.chance / 2 ** 32, this.#rule)
    return [answer, ...this.#decided(mine, b, theirs, now)]
  }

  #onExchangeAnswer(message: ExchangeAnswer, now: number): Effects {
    const exchange = this.#exchange
    if (exchange?.call !== message.call || exchange.peer !== message.self.peer) return [refused('unasked')]
    this.#exchange = undefined
    this.#table.answered(exchange.peer, now - exchange.beganAt, false)
    if (exchange.wantsPosition) return this.#takePosition(message, exchange, now)
    if (exchange.isRandom && !message.isNew) this.#balance.see(this.#self.path, message.self.path)
    if (message.isBusy) return []
    const theirs = stateOf(message)
    // A peer that descends alone may use what it just received; peers at the same path must use the same data.
    const mine = theirs.path.length > exchange.mine.path.length ? this.#state() : exchange.mine
    const { a } = decide(mine, theirs, exchange.chance / 2 ** 32, this.#rule)
    const effects = this.#decided(mine, a, theirs, now)
    if (isNeededBy(theirs, mine, this.#tuning.nMin, this.#options.random))
      return [...effects, this.#ask(exchange.peer, { wantsPosition: true }, now)]
    return [...effects, ...this.#continue(message, exchange, now)]
  }

  #decided(mine: PeerState, after: Path, theirs: PeerState, now: number): Effects {
    const { nMin } = this.#tuning
    if (after !== mine.path) {
      const localState = (path: Path) => localStateAt(path, this.#table, this.#options.partition)
      const next = { path: after, peers: peersAfter(mine, after, nMin), ...localState(after) }
      const { path, peers } = descend(next, localState, nMin, this.#options.random)
      return this.#moveTo(path, peers, now)
    }
    if (theirs.path === mine.path) {
      // The estimate from earlier splits converges to the number of known replicas.
      const known = this.replicas().length + 1
      this.#peers = Math.max(known, 0.75 * ((mine.peers + theirs.peers) / 2) + 0.25 * known)
    }
    return []
  }

  /** Continues with a closer reference of the partner while there is something to learn. */
  #continue(message: ExchangeAnswer, { steps }: Exchange, now: number): Effects {
    const { path } = this.#self
    const common = commonBits(path, message.self.path)
    if (steps >= this.#tuning.recursionMax || !this.#backoff.mayContinue) return []
    const others = message.known.filter(({ peer }) => peer !== this.#self.peer && this.#members.has(peer))
    const next = sample(this.#options.random, nearest(others, path, common), 1)[0]
    return next ? [this.#ask(next.peer, { steps: steps + 1 }, now)] : []
  }

  #takePosition(message: ExchangeAnswer, { steps }: Exchange, now: number): Effects {
    const { random } = this.#options
    const { self, isNew, crowded, known } = message
    if (isNew) {
      this.#newPeersAsked.add(self.peer)
      const requested = this.#newPeersAsked.size
      if (requested >= Math.min(newPeersAskedMax, this.#members.count))
        return this.#place('', this.#members.count + 1, now)
      this.#backoff.dueAt = now
      return []
    }
    const there = known.filter(
      ({ peer, path }) => this.#members.has(peer) && commonBits(path, self.path) === crowded - 1,
    )
    const elsewhere = steps < this.#tuning.recursionMax ? sample(random, there, 1)[0] : undefined
    if (crowded > 0 && elsewhere)
      return [this.#ask(elsewhere.peer, { wantsPosition: true, steps: steps + 1 }, now)]
    if (this.#isPlaced && self.path === this.#self.path) return []
    return [this.#send(self.peer, this.#copy.begin(self, now))]
  }

  #onPage(message: Pulled, now: number): Effects {
    const next = this.#copy.onPage(message, now)
    if (next === 'unasked') return [refused('unasked')]
    if (next === 'moved') return [] // the next exchange starts again
    if (next.kind === 'take') return this.#place(next.path, this.#table.replicas().length + 1, now)
    return [this.#send(message.self.peer, next)]
  }

  #place(path: Path, peers: number, now: number): Effects {
    const before = this.#self.path
    this.#isPlaced = true
    this.#newPeersAsked.clear()
    const notified = this.#moveTo(path, peers, now).filter(effect => effect.do === 'send')
    return [...notified, { do: 'emit', event: { kind: 'placed', before, after: path } }]
  }

  #moveTo(path: Path, peers: number, now: number): Effects {
    const before = this.#self.path
    const former = this.#table.replicas()
    this.#self = { ...this.#self, path, revision: Math.max(this.#self.revision + 1, Math.floor(now)) }
    this.#peers = peers
    this.#table.moveTo(path)
    this.#balance.clear()
    this.#deadPartitions.clear()
    this.#backoff.reset(now)
    this.#handoffAt = now
    const informed = informedOfMove(this.#table, path, former, this.#options.random)
    return [
      ...informed.map(({ peer }) => this.#send(peer, { kind: 'moved', call: 0 })),
      { do: 'emit', event: { kind: 'moved', before, after: path } },
    ]
  }

  #handOff(now: number): Effects {
    const { random } = this.#options
    const { path } = this.#self
    const { answerTimeoutMs: timeoutMs, idleExchangeIntervalMs } = this.#tuning
    this.#handoffAt = now + idleExchangeIntervalMs
    if (this.#handoff.isWaiting || !this.#isPlaced || !this.#handoff.hasForeignRecords(path)) return []
    const next = this.#handoff.next(path, level => this.references(level), { random, timeoutMs }, now)
    return next ? [this.#send(next.to, { kind: 'handoff', call: next.call, records: next.records })] : []
  }

  #onAccepted({ call, self, versionIds }: Accepted, now: number): Effects {
    if (!this.#handoff.acknowledged(call, self.peer, versionIds)) return [refused('unasked')]
    // A receiver that stored nothing is full or has moved; another one is asked later.
    this.#handoffAt = now + (versionIds.length > 0 ? 0 : this.#tuning.exchangeIntervalMs)
    return versionIds.length > 0 ? this.#handOff(now) : []
  }

  #forget(now: number): boolean {
    return this.#table.forget(peer => this.#members.has(peer), now - this.#tuning.referenceTtlMs)
  }

  /** An estimate from earlier splits counts only while the group is too large to be known completely. */
  #state(): PeerState {
    const { path } = this.#self
    const state = localStateAt(path, this.#table, this.#options.partition)
    const estimated = path === '' ? this.#members.count + 1 : Math.round(this.#peers)
    const known = this.replicas().length + 1 + state.below[0] + state.below[1]
    return { path, peers: estimated > this.#tuning.replicasMax ? estimated : known, ...state }
  }

  #send(to: PeerId, body: Body): StructureEffect {
    return { do: 'send', to, message: { ...body, self: this.#self } as StructureMessage }
  }
}

function refused(reason: 'forged' | 'unasked'): StructureEffect {
  return { do: 'emit', event: { kind: 'refused', reason } }
}
