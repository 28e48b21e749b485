// Drives the replica of a store at this edge: it sends its messages, sets its timer, and runs a leader while it is one.

import { within } from '../../../../base/concurrency/within.ts'
import { withoutFault } from '../../../../base/fault.ts'
import { canRead, embeddedFormat, type StoreLog } from '../../../../services/key-value/store-log.ts'
import { HomeReturn } from './home-return.ts'
import { Leader } from './leader.ts'
import { proveCopy } from './prove-copy.ts'
import { abstainMs, type Effects, Replica } from './replica.ts'
import type { StoreContext } from './store-context.ts'
import type { MemberMessage } from './store-messages.ts'

/** A copy keeps this many messages until it has its proof, so that their senders need not repeat them. */
const earlyMax = 8
/** Minimum delay before a failed proof is retried. */
const proofMs = 200

export class StoreCopy {
  /** Edges that did not answer the last attempt at a proof. */
  waitsFor: readonly string[] = []
  provingAt = Number.NEGATIVE_INFINITY
  readonly #context: StoreContext
  readonly #space: string
  readonly #log: StoreLog
  readonly #replica: Replica
  readonly #homeReturn = new HomeReturn()
  #leader: Leader | undefined
  /** Set when an edge first asks about the store. */
  #ownFormat: number | undefined
  #timer: { readonly at: number; readonly cancel: () => void } | undefined
  #ready: PromiseWithResolvers<void> | undefined
  #activeAt: number
  #proving: Promise<void> | undefined
  #early: (readonly [MemberMessage, string])[] = []
  #flushing: StoreLog['last'] | undefined
  #isClosed = false

  /** `isCreator` says that this edge has just created the store, and so needs no proof. */
  constructor(context: StoreContext, space: string, startedAt: number, isCreator = false) {
    const { self, random, logs } = context
    const log = logs.of(space)
    this.#context = context
    this.#space = space
    this.#log = log
    this.#activeAt = context.clock.now()
    this.#replica = new Replica({ self, log, random, startedAt, mayLead: () => this.#mayLead() })
    if (isCreator) this.#replica.accept({ epoch: 0, position: log.last })
  }

  /** Returns the leader if it is this edge, and can serve clients now. */
  get leader(): Leader | undefined {
    return this.#leader?.isReady ? this.#leader : undefined
  }

  /** Returns when the last message arrived. */
  get activeAt(): number {
    return this.#leader === undefined || this.#leader.isAsleep ? this.#activeAt : this.#context.clock.now()
  }

  get isCurrent(): boolean {
    return this.#replica.isCurrent
  }

  get isProven(): boolean {
    return this.#replica.isProven
  }

  get holdsLease(): boolean {
    return this.#replica.lease.holds(this.#context.clock.now())
  }

  /** Whether this edge is the leader, but can serve clients only after it has renewed its lease. */
  get needsRenewal(): boolean {
    return this.#leader !== undefined && (this.#leader.isAsleep || !this.holdsLease)
  }

  receive(message: MemberMessage, from: string): void {
    this.#activeAt = this.#context.clock.now()
    // A sleeping leader refuses its vote, so it must serve the member that wants an election.
    if (message.kind === 'ask' && this.#leader?.isAsleep) this.want(this.#ownFormat!)
    if (this.isProven) this.#carryOut(this.#replica.receive(message, from, this.#activeAt))
    else {
      this.#early = [...this.#early.slice(1 - earlyMax), [message, from]]
      void this.prove()
    }
  }

  /** Asks the others what this copy may have forgotten, unless it is known to be current. It never rejects. */
  async prove(): Promise<void> {
    const { clock, log } = this.#context
    if (this.#proving === undefined && !this.#replica.isCurrent && clock.now() >= this.provingAt + proofMs) {
      this.provingAt = clock.now()
      this.#proving = this.#askForProof()
        .catch(err => log.error({ err }, 'proving the copy of a store failed because of a bug'))
        .finally(() => (this.#proving = undefined))
    }
    await this.#proving
  }

  /** Takes the format of this edge's engine. An engine whose self-test failed may work by now. */
  useFormat(format: number): void {
    if ((this.#ownFormat ?? embeddedFormat) === embeddedFormat) this.#ownFormat = format
  }

  /** Wakes the leader if it is this edge, and otherwise starts an election if there is none. */
  want(format: number): void {
    const [{ clock, edgesOf }, { lease }] = [this.#context, this.#replica]
    this.useFormat(format)
    if (this.#isClosed || this.leader !== undefined) return
    void this.prove()
    if (this.#leader?.isAsleep) {
      if (this.#mayLead() && this.#leader.ownFormat === this.#ownFormat) this.#leader.wake()
      else this.#carryOut(lease.release(clock.now(), 0))
    }
    // The last leader goes first. It may only be asleep, and then needs no election.
    const { candidate } = this.#log.state!.vote
    const last = edgesOf(this.#space).live.find(peer => peer === candidate)
    lease.want(clock.now(), last)
    this.#carryOut(this.#replica.wake(clock.now()))
  }

  startEngineEarly(): void {
    this.#leader?.startEarly()
  }

  /** Resolves when this edge serves clients, or after `waitMs`. */
  async untilReady(waitMs: number): Promise<void> {
    if (this.#isClosed || this.leader !== undefined) return
    this.#ready ??= Promise.withResolvers()
    await within(this.#context.clock, waitMs, this.#ready.promise)
  }

  close(): void {
    this.#carryOut(this.#replica.lease.release(this.#context.clock.now(), 0))
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #mayLead(): boolean {
    const { self, stores, isClockRight } = this.#context
    return (
      this.#ownFormat !== undefined &&
      canRead(this.#ownFormat, this.#log.snapshot!.format) &&
      isClockRight() &&
      stores(self, this.#space)
    )
  }

  async #askForProof(): Promise<void> {
    const { proof, waitsFor } = await proveCopy(this.#context, this.#space, this.#log.state!.id)
    if (this.#isClosed || this.#replica.isCurrent) return
    this.waitsFor = waitsFor
    if (proof !== undefined) this.#replica.accept(proof)
    if (this.isProven) for (const [message, from] of this.#early.splice(0)) this.receive(message, from)
  }

  /** A follower confirms entries only when they are on its disk. */
  #send(to: string, message: MemberMessage): void {
    const { send, logs } = this.#context
    if (logs.isSalvaging()) return
    const { id } = this.#log.state!
    if (message.kind !== 'appended') send(to, this.#space, id, message)
    else logs.flush().then(() => this.#isClosed || send(to, this.#space, id, message), withoutFault)
  }

  /** The leader flushes its entries while they travel to the followers. */
  #flush(): void {
    const [{ logs, clock }, { last }, replica] = [this.#context, this.#log, this.#replica]
    if (last.index === this.#flushing?.index && last.epoch === this.#flushing.epoch) return
    this.#flushing = last
    logs.flush().then(
      () => this.#isClosed || this.#carryOut(replica.flushedUpTo(last, clock.now())),
      () => this.#isClosed || this.#carryOut(replica.lease.release(clock.now(), abstainMs)),
    )
  }

  #carryOut(effects: Effects): void {
    if (this.#isClosed) return
    const [context, space, log, replica] = [this.#context, this.#space, this.#log, this.#replica]
    for (const effect of effects) if (effect.do === 'send') this.#send(effect.to, effect.message)
    const { isElected, epoch } = replica.lease
    if (isElected) this.#flush()
    const former = this.#leader
    if (former !== undefined && !(isElected && former.epoch === epoch)) {
      this.#leader = undefined
      former.close()
    }
    if (isElected && this.#leader === undefined) {
      const carryOut = (more: Effects): void => this.#carryOut(more)
      const [ownFormat, homeReturn] = [this.#ownFormat!, this.#homeReturn]
      this.#leader = new Leader({ context, space, log, replica, ownFormat, homeReturn, carryOut })
    }
    this.#leader?.update()
    if (this.#ready !== undefined && this.leader !== undefined) {
      this.#ready.resolve()
      this.#ready = undefined
    }
    this.#setTimer()
  }

  /** A timer that is too early stays, because each message of the leader moves the deadline. */
  #setTimer(): void {
    const { clock } = this.#context
    const at = this.#replica.wakeAt()
    if (at >= (this.#timer?.at ?? Number.POSITIVE_INFINITY)) return
    this.#timer?.cancel()
    const cancel = clock.after(at - clock.now(), () => {
      this.#timer = undefined
      this.#carryOut(this.#replica.wake(clock.now()))
    })
    this.#timer = { at, cancel }
  }
}
