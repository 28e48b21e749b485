// Drives the replica of a store at this edge: it sends its messages, sets its timer, and runs a leader while it is one.

import { canRead } from './engine.ts'
import { Leader } from './leader.ts'
import { type Effects, Replica } from './replica.ts'
import { type StoreContext, within } from './store-context.ts'
import type { StoreLog } from './store-log.ts'
import type { MemberMessage } from './store-messages.ts'

export class StoreCopy {
  readonly #context: StoreContext
  readonly #space: string
  readonly #log: StoreLog
  readonly #replica: Replica
  #leader: Leader | undefined
  /** It is known from the first time that this edge wants a leader. */
  #ownFormat: number | undefined
  #timer: { readonly at: number; readonly cancel: () => void } | undefined
  #ready: PromiseWithResolvers<void> | undefined
  #activeAt: number
  #isClosed = false

  constructor(context: StoreContext, space: string, startedAt: number) {
    const { self, random, logs, stores, isClockRight } = context
    const log = logs.of(space)
    const mayLead = (): boolean =>
      this.#ownFormat !== undefined &&
      canRead(this.#ownFormat, log.snapshot!.format) &&
      isClockRight() &&
      stores(self, space)
    this.#context = context
    this.#space = space
    this.#log = log
    this.#activeAt = context.clock.now()
    this.#replica = new Replica({ self, log, random, startedAt, mayLead })
  }

  /** Returns the leader if it is this edge, and can serve clients now. */
  get leader(): Leader | undefined {
    return this.#leader?.isReady ? this.#leader : undefined
  }

  /** Returns when the last message arrived. */
  get activeAt(): number {
    return this.#leader === undefined ? this.#activeAt : this.#context.clock.now()
  }

  receive(message: MemberMessage, from: string): void {
    this.#activeAt = this.#context.clock.now()
    this.#carryOut(this.#replica.receive(message, from, this.#activeAt))
  }

  /** Starts an election if there is no leader. Resolves when this edge serves clients, or after `waitMs`. */
  async want(waitMs: number): Promise<void> {
    const { clock, engines } = this.#context
    this.#ownFormat ??= await engines.format()
    if (this.#isClosed || this.leader !== undefined) return
    this.#ready ??= Promise.withResolvers()
    const { promise } = this.#ready
    this.#replica.lease.want(clock.now())
    this.#carryOut(this.#replica.wake(clock.now()))
    await within(clock, waitMs, promise)
  }

  close(): void {
    this.#carryOut(this.#replica.lease.release(this.#context.clock.now(), 0))
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #carryOut(effects: Effects): void {
    if (this.#isClosed) return
    const [context, space, log, replica] = [this.#context, this.#space, this.#log, this.#replica]
    for (const effect of effects)
      if (effect.do === 'send') context.send(effect.to, space, log.state!.id, effect.message)
    const { isElected, epoch } = replica.lease
    const former = this.#leader
    if (former !== undefined && !(isElected && former.epoch === epoch)) {
      this.#leader = undefined
      former.close()
    }
    if (isElected && this.#leader === undefined) {
      const carryOut = (more: Effects): void => this.#carryOut(more)
      this.#leader = new Leader({ context, space, log, replica, ownFormat: this.#ownFormat!, carryOut })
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
