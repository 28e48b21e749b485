// One machine's part in keeping the volumes of an application: the lease of the writer, and the copies.
//
// Up to three machines are members. The holder of their lease runs the programs and copies the volumes, and the others
// fetch each copy. This is Raft with copies in place of a log: a copy is committed once a majority has it in the
// holder's epoch, and only a machine with every committed copy can win the lease. Each copy names the members, which
// change one at a time (Ongaro, "Consensus: Bridging Theory and Practice", §4.1).
// See docs/design/containers.md.

import * as v from 'valibot'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { within } from '../../../base/concurrency/within.ts'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import type { Random } from '../../../base/random.ts'
import { type Infer, wholeNumber } from '../../../base/schema.ts'
import type { Host } from '../../../services/host.ts'
import {
  isAtLeast,
  Lease,
  leaseMessages,
  leaseMs,
  type Position,
  type Vote,
} from '../../../services/lease.ts'
import { type Copy, copy, copyId, membersMax, peerId } from '../../../services/volume-copy.ts'
import type { Application } from './application.ts'

const status = v.object({
  kind: v.literal('status'),
  epoch: wholeNumber,
  head: v.optional(copy),
  ids: v.array(copyId),
  isHolder: v.boolean(),
  isAble: v.boolean(),
  isLeaving: v.boolean(),
  /** Machine that becomes a member once it has the holder's newest copy. */
  learner: v.optional(peerId),
  /** Whether the holder's edge is stopping and may be back soon. Its programs keep running. */
  isSuspended: v.optional(v.boolean()),
})
export const replicaMessage = v.variant('kind', [...leaseMessages, status])
export type ReplicaMessage = Infer<typeof replicaMessage>
/** `at`: arrival of the status. `progressAt`: when the machine last fetched a copy or had the newest one. */
type Status = Infer<typeof status> & { readonly at: number; readonly progressAt: number }

/** The volumes and their copies on this machine. Each change is on the disk when its promise resolves. */
export interface CopyStore {
  readonly vote: Vote
  /** Oldest first. */
  readonly copies: readonly Copy[]
  /** Whether the volumes continue the newest copy. Adding a copy makes it true, and fetching one false. */
  readonly isOwn: boolean
  saveVote(vote: Vote): boolean
  /** Replaces the volumes by the newest copy. */
  restore(): Promise<void>
  /** Whether anything was written since the newest copy. */
  hasChanged(): Promise<boolean>
  add(about: Omit<Copy, 'id'>): Promise<void>
  /** Fetches the newest copy of a machine, and keeps it if it `isWanted` then. */
  fetch(peer: string, isWanted: (copy: Copy) => boolean): Promise<void>
  remove(ids: readonly string[]): Promise<void>
}

export interface ReplicaOptions extends Pick<Host, 'clock' | 'date'> {
  readonly self: string
  readonly random: Random
  readonly store: CopyStore
  /** Whether the programs keep running when the edge stops. */
  readonly outlivesEdge?: boolean
  /** Messages may get lost, and keep their order otherwise. */
  readonly send: (peer: string, message: ReplicaMessage) => void
  readonly onError: (error: unknown, what: string) => void
}

type Waiter = PromiseWithResolvers<void>

/** A move restarts the programs, so the lease lasts four times as long as that of a store: ten seconds. */
const leaseScale = 4
const tickMs = 200
const statusMs = 1500
const silentMs = 5000
/** Time allowed for a member to restart before it is replaced. */
const replaceMs = 60_000
/** The members take the lease in their order, unless there has been no holder for this long. */
const orderMs = 15_000
/** A member that fetches nothing for this long, for example with a full disk, must not hold up the responses. */
const stuckMs = 30_000
/** How long the members wait for a holder whose edge has stopped, because it may only be restarting. */
const suspendedMs = 20_000
const lastCopyMs = 30_000
/** Snapshots in flight: the next is taken while the last is being sent. */
const travellingMax = 2
const copyIntervalMs = 3000
const retryMs = 1000
const pruneMs = 2000
/** A machine that returns within this time fetches only what has changed. */
const baseMs = 600_000
const nothing: Position = { epoch: 0, index: 0 }

export class VolumeReplica {
  /** Whether this machine could run the programs. If not, it passes the lease to one that could. */
  isAble = false
  isLeaving = false
  readonly #options: ReplicaOptions
  readonly #store: CopyStore
  readonly #lease: Lease
  readonly #openedAt: number
  readonly #others = new Map<string, Status>()
  readonly #mutex = createKeyedMutex()
  /** Machines that the owner published. */
  #published: readonly string[] = []
  /** The published machines, and then the standby machines. */
  #machines: readonly string[] = []
  #firstEpoch = 0
  #tasks = 0
  #isInUse = false
  /** Whether the epoch stems from an earlier process and is not yet confirmed by a majority. */
  #isResuming: boolean
  /** A server that was restored from a snapshot has less of that epoch than the other members. */
  #mayBeSetBack: boolean
  #isSuspended = false
  /** Whether the volumes may have changed since the newest copy. */
  #isUnsaved: boolean
  /** Counts how often the volumes were replaced by another machine's copy. */
  #restores = 0
  /** Members according to the last committed copy of the current epoch. */
  #committedMembers: readonly string[] = []
  /** Position of the first copy with the current epoch and members. */
  #membersAt: Position
  /** Responses waiting for the next snapshot. They then wait in `#uncommitted` for its commit. */
  readonly #uncopied: Waiter[] = []
  #uncommitted: { readonly at: Position; readonly waiters: readonly Waiter[] }[] = []
  /** Copies present at the last pruning. Other machines may not know of later ones yet. */
  #settledIds: readonly string[] = []
  #heldAt: number
  #addedAt = 0
  #statusAt = 0
  #copyAt = 0
  #retryAt = 0
  #pruneAt: number
  #cancelTick: (() => void) | undefined

  constructor(options: ReplicaOptions) {
    const { self, random, store, clock } = options
    this.#options = options
    this.#store = store
    this.#isUnsaved = store.isOwn
    this.#openedAt = this.#heldAt = clock.now()
    this.#pruneAt = clock.now() + silentMs
    this.#lease = new Lease({
      self,
      random,
      startedAt: store.vote.epoch === 0 ? Number.NEGATIVE_INFINITY : this.#leaseNow,
      members: () => this.#members,
      position: () => this.head ?? nothing,
      mayVote: () => !this.#isUnsaved && (this.head !== undefined || this.#newer().length === 0),
      mayHold: () => this.#isEligible(),
      vote: () => store.vote,
      save: vote => store.saveVote(vote),
    })
    this.#membersAt = this.head ?? nothing
    // Only the winner of an epoch makes copies in it.
    this.#isResuming = store.isOwn && store.vote.candidate === self && store.vote.epoch === this.head?.epoch
    this.#isInUse = this.#mayBeSetBack = this.#isResuming
    if (this.#isResuming) this.#lease.resume(this.#leaseNow)
    this.#tick()
  }

  get head(): Copy | undefined {
    return this.#store.copies.at(-1)
  }

  /** Traffic may pass to and from the programs only while this is true. */
  get holds(): boolean {
    if (this.#mayBeSetBack && !this.#hasMajority(this.#members, peer => this.#others.has(peer))) return false
    return this.#lease.holds(this.#leaseNow)
  }

  /** The programs may run only while this is true. Those of an earlier process may stay until the members answer. */
  get mayRun(): boolean {
    return this.holds || (this.#isResuming && this.#lease.isElected)
  }

  /** Whether the edge of the holder has stopped, and neither it nor a successor has the lease yet. */
  get awaitsHolder(): boolean {
    const isSuspended = ({ isSuspended, at }: Status): boolean => isSuspended === true && at >= this.#heldAt
    return this.#now < this.#heldAt + suspendedMs + silentMs && [...this.#others.values()].some(isSuspended)
  }

  /** Machines that keep the copies. Failover needs three. */
  get members(): readonly string[] {
    return this.#newestMembers
  }

  /** Whether no machine can get the lease, because too few members answer. */
  get lacksMajority(): boolean {
    if (this.#now <= this.#heldAt + orderMs || this.awaitsHolder) return false
    return !this.#hasMajority(this.#newestMembers) || (this.#mayLackData() && this.#newer().length === 0)
  }

  /** Whether the newest copy has been on its way for some time. */
  get isStalled(): boolean {
    return this.#isWriter && this.#now > this.#addedAt + silentMs && !this.#isCommitted(this.head!)
  }

  /** Whether this machine can shut down without taking data or a vote from the others. */
  get isDispensable(): boolean {
    if (this.#isUnsaved) return false
    const members = this.#newestMembers
    const isNeeded = this.#heard().some(([, { isAble, isHolder }]) => isAble || isHolder)
    const isSomeoneStaying = this.#heard().some(([, { isLeaving }]) => !isLeaving)
    return !(isNeeded && isSomeoneStaying && members.includes(this.#self) && this.#hasMajority(members))
  }

  /** Whether the owner lists a machine. */
  lists(peer: string): boolean {
    return this.#machines.includes(peer)
  }

  /** Call it with each published version. `standbys` become members only by fetching a copy from a holder. */
  follow(
    { machines, volumeEpoch = 0 }: Pick<Application, 'machines' | 'volumeEpoch'>,
    standbys: readonly string[] = [],
  ): void {
    // The owner has given up the data of the silent machines.
    if (volumeEpoch > this.#firstEpoch)
      for (const peer of this.#others.keys()) if (!this.#isHeard(peer)) this.#others.delete(peer)
    this.#published = machines
    this.#machines = [...new Set([...machines, ...standbys])]
    this.#firstEpoch = volumeEpoch
    this.#lease.observe(volumeEpoch)
  }

  /** The holder calls it before it starts the programs. */
  take(): Promise<void> {
    return this.#isInUse
      ? Promise.resolve()
      : this.#serially(async () => {
          const { epoch, isElected } = this.#lease
          if (!isElected) throw lost()
          if (!this.#store.isOwn) {
            this.#restores++
            await this.#store.restore()
          }
          await this.#add(epoch, this.#members)
          this.#isInUse = this.#isUnsaved = true
        })
  }

  /** Call it once the programs have ended. A last copy follows. */
  leave(): void {
    this.#isInUse = this.#isResuming = false
  }

  /**
   * Whether the programs stay here when the edge stops: if nobody could take over, or if the others can do so later
   * without this machine. In a rolling restart, it waits for the third member to return.
   */
  async staysOnStop(): Promise<boolean> {
    const { clock, outlivesEdge } = this.#options
    for (const endAt = this.#now + orderMs; this.#isInUse && this.holds;) {
      const staying = this.#heard().filter(([, { isLeaving }]) => !isLeaving)
      if (!staying.some(([, { isAble }]) => isAble)) return true
      if (!outlivesEdge) break
      const members = staying.filter(([peer]) => this.#committedMembers.includes(peer))
      if (members.length === membersMax - 1) return true
      const recent = [...this.#others.values()].filter(({ at }) => this.#now < at + replaceMs)
      if (recent.length < membersMax - 1 || this.#now >= endAt) break
      await new Promise<void>(resolve => clock.after(tickMs, resolve))
    }
    return false
  }

  /** Call it before `close` once no traffic passes. It makes a last copy, and `close` then keeps the lease a while. */
  async suspend(): Promise<void> {
    if (!this.#isInUse || !this.#isWriter) return
    await within(this.#options.clock, lastCopyMs, this.barrier()().catch(withoutFault))
    this.#isSuspended = this.#isWriter
  }

  /**
   * Returns a function that resolves when a majority has everything that was written before its call. It rejects with
   * Fault app/failed if the volumes may continue elsewhere without that.
   */
  barrier(): () => Promise<void> {
    const restores = this.#restores
    return async () => {
      if (restores !== this.#restores || !this.#isWriter) throw lost()
      // A sole member has nobody to fail over to.
      if (this.#members.length === 1) return
      const waiter: Waiter = Promise.withResolvers()
      this.#uncopied.push(waiter)
      this.#advance()
      return waiter.promise
    }
  }

  /** Runs an action that changes the store, while no copy is made or fetched. */
  change(action: () => Promise<void>): Promise<void> {
    return this.#serially(async () => {
      await this.#saveChanges()
      // After a failure the volumes must be restored, which `take` does.
      await action().finally(() => (this.#isInUse &&= this.#store.isOwn))
    })
  }

  receive(message: ReplicaMessage, from: string): void {
    if (!this.lists(from)) return
    if (message.kind === 'status') {
      const isNew = !this.#isHeard(from)
      const [before, at] = [this.#others.get(from), this.#now]
      const isStuck = !isNew && before?.head?.id === message.head?.id && message.head?.id !== this.head?.id
      this.#others.set(from, { ...message, at, progressAt: isStuck ? before!.progressAt : at })
      this.#lease.observe(message.epoch)
      if (message.isHolder) this.#heldAt = at
      if (message.isSuspended)
        this.#lease.follow(from, message.epoch, (at + suspendedMs) / leaseScale - leaseMs)
      // Only the writer makes copies in its epoch, so a newer one shows that its disk was set back.
      if (this.#isWriter && message.head?.epoch === this.head!.epoch && message.head.index > this.head!.index)
        this.#sendAll(this.#lease.release(this.#leaseNow, 0))
      if (isNew || before?.isSuspended) this.#sendStatus()
    } else this.#sendAll(this.#lease.receive(message, from, this.#leaseNow))
    this.#advance()
  }

  /** Resolves when the store is no longer in use. */
  async close(): Promise<void> {
    this.#cancelTick?.()
    if (this.#isSuspended) this.#sendStatus()
    const release = this.#lease.release(this.#leaseNow, 0)
    if (!this.#isSuspended) this.#sendAll(release)
    this.#machines = []
    this.#retryAt = Number.POSITIVE_INFINITY
    this.#advance()
    await this.#serially(async () => {})
  }

  get #now(): number {
    return this.#options.clock.now()
  }

  get #leaseNow(): number {
    return this.#now / leaseScale
  }

  get #self(): string {
    return this.#options.self
  }

  get #members(): readonly string[] {
    return this.#membersOf(this.head)
  }

  get #newestMembers(): readonly string[] {
    return this.#membersOf(this.#newer()[0]?.[1].head ?? this.head)
  }

  /** Whether this machine made the newest copy in the current epoch. */
  get #isWriter(): boolean {
    return this.#lease.isElected && this.head?.epoch === this.#lease.epoch && this.#store.isOwn
  }

  get #learner(): string | undefined {
    const members = this.#members
    if (!this.#isWriter || members.length >= membersMax) return undefined
    return this.#heard().find(([peer, { isLeaving }]) => !isLeaving && !members.includes(peer))?.[0]
  }

  #membersOf(copy: Copy | undefined): readonly string[] {
    if (copy === undefined || copy.epoch < this.#firstEpoch) return this.#published.slice(0, membersMax)
    // A copy from a backup names no members, and standby machines may have newer ones.
    return copy.members.length > 0 ? copy.members : this.#machines.slice(0, membersMax)
  }

  /** Machines that were added to the list must not outvote the one with the data, and begin with empty volumes. */
  #mayLackData(): boolean {
    const [first = this.#self] = this.#published
    if (this.head !== undefined) return false
    if (first !== this.#self && !this.#others.has(first)) return true
    return this.#machines.some(peer => this.#others.get(peer)?.head !== undefined)
  }

  #isHeard(peer: string): boolean {
    return this.#now < (this.#others.get(peer)?.at ?? Number.NEGATIVE_INFINITY) + silentMs
  }

  /** Returns the machines that answer, in the order of the list. */
  #heard(): [string, Status][] {
    return this.#machines.flatMap(peer => (this.#isHeard(peer) ? [[peer, this.#others.get(peer)!]] : []))
  }

  /** Returns the machines with a newer copy, those with the newest one first. */
  #newer(): [string, Status][] {
    return this.#heard()
      .filter(([, { head = nothing }]) => !isAtLeast(this.head ?? nothing, head))
      .sort(([, a], [, b]) => b.head!.epoch - a.head!.epoch || b.head!.index - a.head!.index)
  }

  #hasMajority(members: readonly string[], counts = (peer: string) => this.#isHeard(peer)): boolean {
    return 2 * members.filter(peer => peer === this.#self || counts(peer)).length > members.length
  }

  #isCommitted(at: Position): boolean {
    return this.#hasMajority(this.#members, peer => {
      const { epoch, head = nothing } = this.#others.get(peer) ?? {}
      return epoch === at.epoch && isAtLeast(head, at)
    })
  }

  #couldTakeOver(peer: string): boolean {
    const { isAble = false, head = nothing } = this.#others.get(peer) ?? {}
    return this.#isHeard(peer) && isAble && isAtLeast(head, this.head ?? nothing)
  }

  #isEligible(): boolean {
    const members = this.#members
    if (!this.isAble || this.#isUnsaved || this.#newer().length > 0 || !this.#hasMajority(members))
      return false
    if (this.#mayLackData()) return false
    const isAwaited = (peer: string): boolean =>
      this.#others.has(peer) ? this.#couldTakeOver(peer) : this.#now < this.#openedAt + silentMs
    return (
      this.#now > this.#heldAt + orderMs || !members.slice(0, members.indexOf(this.#self)).some(isAwaited)
    )
  }

  #tick(): void {
    const lease = this.#lease
    if (this.holds) [this.#heldAt, this.#mayBeSetBack] = [this.#now, false]
    if (this.holds || !lease.isElected) this.#isResuming = false
    if (this.#isEligible()) lease.want(this.#leaseNow)
    const isDone = lease.isElected && !this.isAble && !this.#isUnsaved
    if (isDone && this.#members.some(peer => this.#couldTakeOver(peer)))
      this.#sendAll(lease.release(this.#leaseNow, 0))
    this.#sendAll(lease.wake(this.#leaseNow))
    if (this.#now >= this.#statusAt) this.#sendStatus()
    this.#advance()
    this.#cancelTick = this.#options.clock.after(tickMs, () => this.#tick())
  }

  #sendAll(effects: ReturnType<Lease['wake']>): void {
    for (const effect of effects) if (effect.do === 'send') this.#options.send(effect.to, effect.message)
  }

  #sendStatus(): void {
    const { send } = this.#options
    const { head, isAble, isLeaving } = this
    const { epoch, isElected: isHolder } = this.#lease
    const learner = this.#learner
    // Without a confirmation of the new member, the lease would end at the moment when the member is added.
    if (learner !== undefined) send(learner, { kind: 'renew', epoch, sentAt: this.#leaseNow })
    const ids = this.#store.copies.map(({ id }) => id)
    const isSuspended = this.#isSuspended && isHolder
    for (const peer of this.#machines)
      if (peer !== this.#self)
        send(peer, { kind: 'status', epoch, head, ids, isHolder, isAble, isLeaving, learner, isSuspended })
    if (this.#machines.length > 0) this.#statusAt = this.#now + statusMs
  }

  /** Answers those who wait, and begins the next task. */
  #advance(): void {
    if (!this.#isWriter) {
      const waiters = [...this.#uncopied.splice(0), ...this.#uncommitted.flatMap(({ waiters }) => waiters)]
      for (const { reject } of waiters) reject(lost())
      this.#uncommitted = []
      this.#committedMembers = []
    } else if (this.#isCommitted(this.#membersAt)) this.#committedMembers = this.#members
    while (this.#uncommitted[0] !== undefined && this.#isCommitted(this.#uncommitted[0].at))
      for (const { resolve } of this.#uncommitted.shift()!.waiters) resolve()
    const [what, task] = (this.#tasks === 0 && this.#now >= this.#retryAt && this.#nextTask()) || []
    if (task === undefined) return
    void this.#serially(() =>
      task().catch(error => {
        this.#retryAt = Math.max(this.#retryAt, this.#now + retryMs)
        this.#options.onError(error, what!)
      }),
    )
  }

  #nextTask(): [what: string, task: () => Promise<void>] | undefined {
    const copying = 'copying the volumes of an application'
    if (this.#isUnsaved && !this.#isInUse)
      return [copying, () => this.#saveChanges().finally(() => (this.#isUnsaved = false))]
    const isHeld = this.#now < this.#heldAt + silentMs
    if (isHeld && this.#now >= this.#pruneAt) return ['deleting old copies of volumes', () => this.#prune()]
    if (this.#isWriter) {
      const members = this.#nextMembers()
      if (members !== undefined) return [copying, () => this.#add(this.head!.epoch, members)]
      const isShared = this.#members.length > 1 || this.#learner !== undefined
      const awaited = [...this.#uncommitted.map(({ at }) => at), this.head!]
      const travelling = new Set(awaited.flatMap(at => (this.#isCommitted(at) ? [] : at.index)))
      // All who arrive meanwhile share the next copy.
      const isDue =
        this.#uncopied.length > 0
          ? travelling.size < travellingMax
          : travelling.size === 0 && isShared && this.#isInUse && this.#now >= this.#copyAt
      return isDue ? [copying, () => this.#copyForWaiters()] : undefined
    }
    const newer = this.#newer()
    const isWanted =
      this.#newestMembers.includes(this.#self) || newer.some(([, { learner }]) => learner === this.#self)
    if (newer.length === 0 || !isWanted || this.#isInUse || this.#lease.isElected) return undefined
    const sources = newer.filter(([, { head }]) => head!.id === newer[0]![1].head!.id)
    const [peer] = sources[Math.floor(this.#options.random.next() * sources.length)]!
    const isNewer = (copy: Copy): boolean => !this.#lease.isElected && !isAtLeast(this.head ?? nothing, copy)
    return [
      'fetching a copy of volumes',
      () => this.#store.fetch(peer, isNewer).then(() => this.#sendStatus()),
    ]
  }

  /** Returns the members without one that is gone, or with the learner. Undefined if nothing may change now. */
  #nextMembers(): readonly string[] | undefined {
    const members = this.#members
    const others = members
      .filter(peer => peer !== this.#self)
      .map(peer => ({
        peer,
        isLeaving: false,
        at: this.#openedAt,
        progressAt: this.#openedAt,
        ...this.#others.get(peer),
      }))
      .sort((a, b) => a.at - b.at)
    // The majority must not depend on a silent member: not of two, and not after another one has left.
    const goneMs = members.length === 2 || others.some(({ isLeaving }) => isLeaving) ? silentMs : replaceMs
    const gone = others.find(
      ({ at, progressAt, isLeaving }) => isLeaving || this.#now > at + goneMs || at > progressAt + stuckMs,
    )?.peer
    const committed = `${this.#committedMembers}`
    if (gone !== undefined) {
      const next = members.filter(peer => peer !== gone)
      return committed === `${members}` || committed === this.#self ? next : undefined
    }
    const learner = this.#learner
    if (learner === undefined || committed !== `${members}`) return undefined
    const { head = nothing, at, progressAt } = this.#others.get(learner)!
    // Under steady writes, the learner is always a little behind.
    const isClose = head.epoch === this.head!.epoch && head.index + silentMs >= this.head!.index
    return isClose && at < progressAt + silentMs ? [...members, learner] : undefined
  }

  async #copyForWaiters(): Promise<void> {
    const waiters = this.#uncopied.splice(0)
    this.#copyAt = this.#now + copyIntervalMs
    try {
      await this.#saveChanges()
      this.#uncommitted.push({ at: this.head!, waiters })
    } catch (error) {
      for (const { reject } of waiters) reject(isFault(error) ? error : lost())
      throw error
    }
  }

  /** A former holder may still add copies to its own epoch, because every later epoch outranks them. */
  async #saveChanges(): Promise<void> {
    if (this.#store.isOwn && (await this.#store.hasChanged()))
      await this.#add(this.head!.epoch, this.head!.members)
  }

  async #add(epoch: number, members: readonly string[]): Promise<void> {
    // With the date, a disk that was set back would outrank the later copies of its epoch.
    const date = this.#mayBeSetBack && !this.holds ? 0 : Math.floor(this.#options.date())
    const index = Math.max(date, (this.head?.index ?? 0) + 1)
    const isNew = epoch !== this.head?.epoch || `${members}` !== `${this.head.members}`
    // From here on, an older copy must not count for the new members.
    if (isNew) this.#membersAt = { epoch, index }
    await this.#store.add({ epoch, index, members })
    this.#addedAt = this.#now
    this.#sendStatus()
  }

  /** Keeps the newest copy, and for each machine that may need it the newest one that both have. */
  async #prune(): Promise<void> {
    const ids = this.#store.copies.map(({ id }) => id)
    const following = [...this.#newestMembers, this.#learner, ...this.#heard().map(([, one]) => one.learner)]
    const bases = [...this.#others].flatMap(([peer, { at, ids: theirs }]) =>
      following.includes(peer) || (!this.#isHeard(peer) && this.#now < at + baseMs)
        ? (ids.findLast(id => theirs.includes(id)) ?? [])
        : [],
    )
    const unused = this.#settledIds.filter(id => ids.includes(id) && id !== ids.at(-1) && !bases.includes(id))
    this.#settledIds = ids
    this.#pruneAt = this.#now + pruneMs
    if (unused.length > 0) await this.#store.remove(unused)
  }

  async #serially(task: () => Promise<void>): Promise<void> {
    this.#tasks++
    try {
      await this.#mutex('', task)
    } finally {
      this.#tasks--
      this.#advance()
    }
  }
}

function lost(): Fault {
  return new Fault('app/failed', 'this machine has lost the lease of the volumes')
}
