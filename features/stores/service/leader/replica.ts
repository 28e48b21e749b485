// One member of a store: it takes part in the lease, and follows the leader's log or sends its own (Raft, §3.5, §4.1).
//
// An entry is committed when a majority of the members has it on disk. A learner gets the log without being
// a member yet.

import type { Random } from '../../../../base/random.ts'
import type { Effect, StateMachine } from '../../../../overlay/state-machine.ts'
import {
  type CopyState,
  type Entry,
  isComplete,
  isWritten,
  jsonBytes,
  type StoreLog,
} from '../../../../services/key-value/store-log.ts'
import { isAtLeast, Lease, type Position, reachedByMajority } from '../../../../services/lease.ts'
import type { Proof } from './prove-copy.ts'
import type { Append, Appended, MemberMessage } from './store-messages.ts'

export type Effects = Effect<MemberMessage, never>[]

export interface ReplicaOptions {
  readonly self: string
  /** A log whose `state` is set. */
  readonly log: StoreLog
  readonly random: Random
  readonly startedAt: number
  readonly mayLead: () => boolean
}

interface Progress {
  next: number
  match: number
  round: number
  unanswered: number
  /** Whether the leader sends nothing until it learns where the follower's log ends. */
  isProbing: boolean
  probeAt: number
  sentAt: number
  isVoter: boolean
  /** Whether the follower was in the majority of the last commit. */
  isNeeded: boolean
}

const unansweredMax = 4
/** A follower that the last commit did not need gets entries this often, which saves half of all messages. */
const laggingMs = 50
/** Silence after which a follower is assumed to have lost a message or restarted. */
const probeMs = 2000
/** A leader that commits nothing for this time gives up, for example because the disks of the others are full. */
const stuckMs = 6000
/** A leader that cannot write leaves the election to the others for this time. */
export const abstainMs = 5000

export class Replica implements StateMachine<MemberMessage, never> {
  readonly lease: Lease
  readonly #self: string
  readonly #log: StoreLog
  readonly #followers = new Map<string, Progress>()
  #learners: readonly string[] = []
  /** The leader's epoch, and the index of its first entry. */
  #start = { epoch: 0, index: 0 }
  #commit: number
  /** Index up to which the leader's own entries are on its disk. */
  #flushed = 0
  /** Last entry that this member may have acknowledged before it started. It never votes for a shorter log. */
  #floor: Position | undefined
  #progressAt = 0
  #sendAt = Number.POSITIVE_INFINITY

  constructor({ self, log, random, startedAt, mayLead }: ReplicaOptions) {
    this.#self = self
    this.#log = log
    this.#commit = log.first - 1
    this.lease = new Lease({
      self,
      random,
      startedAt,
      members: () => this.members,
      position: () => (this.isCurrent ? log.last : (this.#floor ?? log.last)),
      mayVote: () => this.isProven && log.state!.isVoter,
      mayHold: () => this.isCurrent && isComplete(log) && mayLead(),
      vote: () => log.state!.vote,
      save: vote => this.#save({ vote }),
    })
  }

  get members(): readonly string[] {
    return this.#log.members?.list ?? []
  }

  get commit(): number {
    return this.#commit
  }

  /** While false, the replica must not receive messages. */
  get isProven(): boolean {
    return this.#floor !== undefined
  }

  /** Whether the log certainly has everything that this member acknowledged before it started. */
  get isCurrent(): boolean {
    return this.#floor !== undefined && isAtLeast(this.#log.last, this.#floor)
  }

  /** A later proof replaces an earlier one, because the only edge with the last entries may have left. */
  accept({ epoch, position }: Proof): void {
    const { vote } = this.#log.state!
    const mayHaveVoted =
      epoch > vote.epoch || (epoch > 0 && epoch === vote.epoch && vote.candidate === undefined)
    // Voting for an empty name keeps this member from voting again in that epoch.
    if (this.isProven || !mayHaveVoted || this.#save({ vote: { epoch, candidate: '' } }))
      this.#floor = position
  }

  /** Call it when the log is on disk up to an entry that this leader has appended. */
  flushedUpTo({ epoch, index }: Position, now: number): Effects {
    if (!this.lease.isElected || epoch !== this.lease.epoch) return []
    this.#flushed = index
    return this.#replicate(now)
  }

  /** Whether the leader may change the members: its epoch has begun, and the last change is committed. */
  get isSettled(): boolean {
    return this.lease.isElected && this.#commit >= this.#log.members!.index
  }

  /** Whether a follower may vote, and lacks nothing that was committed at `index`. */
  hasCaughtUp(peer: string, index: number): boolean {
    const progress = this.#followers.get(peer)
    return progress?.isVoter === true && progress.match >= index
  }

  setLearners(learners: readonly string[], now: number): Effects {
    this.#learners = learners
    return this.#replicate(now)
  }

  /** Call it at the leader only. If the disk refuses the entries, the lease ends. */
  append(entries: readonly Omit<Entry, 'epoch'>[], now: number): Effects {
    const [log, { epoch }] = [this.#log, this.lease]
    if (this.#commit === log.last.index) this.#progressAt = now
    const stamped = entries.map(entry => ({ ...entry, epoch }))
    if (!isWritten(() => log.write(log.last.index + 1, stamped))) return this.lease.release(now, abstainMs)
    return this.#replicate(now)
  }

  receive(message: MemberMessage, from: string, now: number): Effects {
    if (message.kind === 'append') return this.#follow(message, from, now)
    if (message.kind === 'appended') return this.#advance(message, from, now)
    return [...this.lease.receive(message, from, now), ...this.#begin(now)]
  }

  wakeAt(): number {
    return Math.min(this.lease.wakeAt(), this.lease.isElected ? this.#sendAt : Number.POSITIVE_INFINITY)
  }

  wake(now: number): Effects {
    const effects = [...this.lease.wake(now), ...this.#begin(now)]
    if (!this.lease.isElected) return effects
    const isStuck = this.#commit < this.#log.last.index && now > this.#progressAt + stuckMs
    return [...effects, ...(isStuck ? this.lease.release(now, 0) : this.#replicate(now))]
  }

  /** Entries of earlier epochs count as committed only with an entry of the present one (Raft, §3.6.2). */
  #begin(now: number): Effects {
    const { isElected, epoch } = this.lease
    if (!isElected || this.#start.epoch === epoch) return []
    this.#start = { epoch, index: this.#log.last.index + 1 }
    this.#progressAt = now
    this.#flushed = 0
    this.#followers.clear()
    this.#learners = []
    return this.append([{ kind: 'members', bytes: jsonBytes(this.members) }], now)
  }

  #replicate(now: number): Effects {
    const wanted = new Set([...this.members, ...this.#learners])
    wanted.delete(this.#self)
    for (const peer of this.#followers.keys()) if (!wanted.has(peer)) this.#followers.delete(peer)
    const matchOf = (peer: string): number =>
      peer === this.#self ? this.#flushed : (this.#followers.get(peer)?.match ?? 0)
    const commit = reachedByMajority(this.members.map(matchOf))
    if (commit >= this.#start.index && commit > this.#commit) {
      this.#progressAt = now
      this.#commitUpTo(commit)
      for (const progress of this.#followers.values()) progress.isNeeded = progress.match >= commit
    }
    this.#sendAt = Number.POSITIVE_INFINITY
    return [...wanted].flatMap(to =>
      this.#appendsFor(to, now).map(message => ({ do: 'send' as const, to, message })),
    )
  }

  #appendsFor(peer: string, now: number): Append[] {
    const log = this.#log
    const progress = this.#followers.getOrInsertComputed(peer, newProgress)
    const appendOf = (from: number, entries: readonly Entry[]): Append => ({
      kind: 'append',
      epoch: this.lease.epoch,
      round: progress.round,
      from,
      before: log.epochAt(from - 1),
      entries,
      commit: this.#commit,
      enough: Math.max(this.#commit, this.#start.index),
    })
    if (now >= progress.probeAt) {
      progress.round++
      progress.isProbing = true
      progress.probeAt = now + probeMs
      progress.next = log.last.index + 1
      return [appendOf(progress.next, [])]
    }
    if (!progress.isNeeded && now < progress.sentAt + laggingMs) {
      if (progress.next <= log.last.index) this.#sendAt = Math.min(this.#sendAt, progress.sentAt + laggingMs)
      return []
    }
    const appends: Append[] = []
    while (!progress.isProbing && progress.unanswered < unansweredMax && progress.next <= log.last.index) {
      const from = Math.max(progress.next, log.first)
      let entries: Entry[] = []
      // A damaged log refuses, and this replica is about to end.
      if (!isWritten(() => (entries = log.read(from)))) return []
      progress.next = from + entries.length
      progress.unanswered++
      progress.sentAt = now
      appends.push(appendOf(from, entries))
    }
    return appends
  }

  #advance({ epoch, round, isAccepted, index, isVoter }: Appended, from: string, now: number): Effects {
    this.lease.observe(epoch)
    const progress = this.#followers.get(from)
    if (!this.lease.isElected || epoch !== this.lease.epoch || progress === undefined) return []
    if (index > this.#log.last.index) return []
    if (isAccepted) progress.match = Math.max(progress.match, index)
    if (round === progress.round) {
      progress.unanswered = progress.isProbing || !isAccepted ? 0 : progress.unanswered - 1
      progress.isProbing = false
      progress.probeAt = now + probeMs
      progress.isVoter = isVoter
      if (!isAccepted) {
        progress.round++
        progress.next = index + 1
        progress.match = Math.min(progress.match, index)
      }
    }
    return this.#replicate(now)
  }

  #follow(append: Append, from: string, now: number): Effects {
    const { epoch, round, before, entries, commit, enough } = append
    const log = this.#log
    const reply = (isAccepted: boolean, index: number): Effects => {
      const { isVoter } = log.state!
      const message = {
        kind: 'appended',
        epoch: this.lease.epoch,
        round,
        isAccepted,
        index,
        isVoter,
      } as const
      return [{ do: 'send', to: from, message }]
    }
    if (!this.lease.follow(from, epoch, now)) return epoch < this.lease.epoch ? this.#refuseFormer(from) : []
    const has = (index: number, epoch: number): boolean => index < log.first || log.epochAt(index) === epoch
    if (before !== undefined && !has(append.from - 1, before))
      return reply(false, append.from - 1 > log.last.index ? log.last.index : this.#commit)
    const known = entries.findIndex((entry, i) => !has(append.from + i, entry.epoch))
    const isStart = before === undefined && known === 0
    if (known >= 0 && !isWritten(() => log.write(append.from + known, entries.slice(known), isStart)))
      return []
    const index = append.from - 1 + entries.length
    this.#commitUpTo(Math.max(this.#commit, log.first - 1, Math.min(commit, index)))
    if (!log.state!.isVoter && index >= enough && isComplete(log)) this.#save({ isVoter: true })
    return reply(true, index)
  }

  /** Round 0 is never current, so a leader that has won again meanwhile ignores the refusal. */
  #refuseFormer(to: string): Effects {
    const { epoch } = this.lease
    const message = {
      kind: 'appended',
      epoch,
      round: 0,
      isAccepted: false,
      index: 0,
      isVoter: false,
    } as const
    return [{ do: 'send', to, message }]
  }

  #commitUpTo(index: number): void {
    const { snapshot, first } = this.#log
    this.#commit = index
    if (snapshot !== undefined && snapshot.index <= index && snapshot.at >= first)
      isWritten(() => this.#log.dropUpTo(snapshot.at))
  }

  #save(change: Partial<CopyState>): boolean {
    return isWritten(() => this.#log.setState({ ...this.#log.state!, ...change }))
  }
}

function newProgress(): Progress {
  return {
    next: 0,
    match: 0,
    round: 0,
    unanswered: 0,
    isProbing: true,
    probeAt: 0,
    sentAt: 0,
    isVoter: false,
    isNeeded: true,
  }
}
