// The leader of a store during one epoch. It keeps three edges as members, tells the witnesses which these are, starts
// the engine for the first client, hands the store over to its home edge, and sleeps while nobody uses it.

import { within } from '../../../../base/concurrency/within.ts'
import { isFault, withoutFault } from '../../../../base/fault.ts'
import {
  canRead,
  compareIds,
  contentOf,
  type Entry,
  embeddedFormat,
  isWritten,
  jsonBytes,
  type StoreLog,
} from '../../../../services/key-value/store-log.ts'
import { isDatabaseSpace, isInternalSpace } from '../../../../services/key-value/value-spaces.ts'
import { commandsOfAll } from '../embedded/engine-commands.ts'
import { appendSnapshot, type Leading, leaderChanged } from './append-entries.ts'
import { nextStep } from './choose-members.ts'
import { homeOf, withLaterHome } from './home-edge.ts'
import type { HomeReturn } from './home-return.ts'
import { abstainMs, type Effects, type Replica } from './replica.ts'
import { RunningEngine } from './running-engine.ts'
import { membersWanted, pause, type StoreContext, witnessesMax } from './store-context.ts'
import type { StoreReply } from './store-messages.ts'

export interface LeaderOptions {
  readonly context: StoreContext
  readonly space: string
  readonly log: StoreLog
  readonly replica: Replica
  /** Format of this edge's engine. */
  readonly ownFormat: number
  readonly homeReturn: HomeReturn
  /** Sends the effects, and then calls `update` or `close`. */
  readonly carryOut: (effects: Effects) => void
}

const idleMs = 60_000
const roundMs = 1000
/** Interval of membership reviews. While a change is needed, every round has one. */
const reviewMs = 10_000
/** Delay before a member is replaced, which allows for a restart. */
const replaceMs = 30_000
const catchUpMs = 3000
const answerMs = 1500
const pollMs = 20
/** Time that a leader leaves to the home edge before it stands for election again. */
const handOverMs = 1500

export class Leader implements Leading {
  readonly log: StoreLog
  readonly epoch: number
  readonly ownFormat: number
  openChange: Leading['openChange']
  #endChange = (): void => {}
  readonly #options: LeaderOptions
  readonly #context: StoreContext
  readonly #replica: Replica
  readonly #startIndex: number
  readonly #waiting = new Set<{ readonly index: number; readonly resolve: (isConfirmed: boolean) => void }>()
  readonly #unfitSince = new Map<string, number>()
  #opening: Promise<RunningEngine> | undefined
  #running: RunningEngine | undefined
  /** Format of the oldest engine among the members, once all of them have one. */
  #sharedFormat = embeddedFormat
  #isPrepared: boolean
  #announced = ''
  #usedAt: number
  #sleep: PromiseWithResolvers<void> | undefined
  /** Whether a client has used the engine since its last early start. */
  #wasUsed = false
  #isLeaving = false
  #hasEnded = false

  constructor(options: LeaderOptions) {
    const { context, log, replica, ownFormat } = options
    this.#options = options
    this.#context = context
    this.#replica = replica
    this.log = log
    this.ownFormat = ownFormat
    this.epoch = replica.lease.epoch
    this.#startIndex = log.last.index
    this.#usedAt = context.clock.now()
    const mayConvert = this.#isConvertible() && ownFormat !== embeddedFormat
    this.#isPrepared = replica.members.length >= membersWanted && !mayConvert
    this.#maintain().catch(err => {
      context.log.error({ err }, 'leading a store failed because of a bug')
      this.#resign(abstainMs)
    })
  }

  /** Whether clients can be served now. */
  get isReady(): boolean {
    if (this.isAsleep || this.#isLeaving) return false
    return this.#isPrepared && this.isConfirmed(this.#startIndex) && this.#isAdmitted()
  }

  get isAsleep(): boolean {
    return this.#sleep !== undefined
  }

  /** Continues the epoch after a sleep. Clients are served once a majority has confirmed the next renewal. */
  wake(): void {
    this.#usedAt = this.#context.clock.now()
    this.#replica.lease.resume(this.#usedAt)
    this.#sleep?.resolve()
    this.#sleep = undefined
  }

  /** Starts the engine during the renewal, if clients used it before the sleep. Its replies wait for the lease. */
  startEarly(): void {
    if (!this.#wasUsed || this.isAsleep || this.#opening !== undefined || !this.#isAdmitted()) return
    // A failure is logged, and ends this leader.
    this.engine().catch(() => {})
    this.#wasUsed = false
  }

  append = (entries: readonly Omit<Entry, 'epoch'>[]): void => {
    if (this.#hasEnded) return
    if (entries.at(-1)?.kind !== 'more') this.#closeChange()
    else this.openChange ??= new Promise(resolve => (this.#endChange = resolve))
    this.#options.carryOut(this.#replica.append(entries, this.#context.clock.now()))
  }

  isConfirmed = (index: number): boolean =>
    !this.#hasEnded && this.#replica.commit >= index && this.#replica.lease.holds(this.#context.clock.now())

  until = (index: number): Promise<boolean> =>
    this.#hasEnded || this.isConfirmed(index)
      ? Promise.resolve(!this.#hasEnded)
      : new Promise(resolve => this.#waiting.add({ index, resolve }))

  /** Starts the engine if necessary. Faults: net/unreachable, net/limited. */
  engine(): Promise<RunningEngine> {
    this.#usedAt = this.#context.clock.now()
    this.#wasUsed = true
    this.#opening ??= this.#open().catch(error => {
      if (!this.#hasEnded && isFault(error))
        this.#context.log.warn({ site: this.#options.space, what: error.message }, 'a store does not start')
      this.#resign(abstainMs)
      throw error
    })
    return this.#opening
  }

  /** Call it when the commit or the lease may have advanced. */
  update(): void {
    this.#running?.release()
    for (const one of this.#waiting)
      if (this.isConfirmed(one.index) && this.#waiting.delete(one)) one.resolve(true)
  }

  close(): void {
    this.#hasEnded = true
    this.#sleep?.resolve()
    this.#closeChange()
    this.#stopEngine()
    for (const { resolve } of this.#waiting) resolve(false)
  }

  async #open(): Promise<RunningEngine> {
    const { log } = this
    const { space, ownFormat } = this.#options
    if (this.#mayConvert()) {
      const format = this.#sharedFormat
      await appendSnapshot(this, { at: log.last.index, format }, await commandsOfAll(contentOf(log)))
    }
    const over = leaderChanged()
    if (this.#hasEnded) throw over
    const { format } = log.snapshot!
    let running: RunningEngine | undefined
    const onEnd = (why: string): void => {
      if (running === undefined || running !== this.#running) return
      this.#context.log.warn({ site: space, why }, 'the engine of a store exited')
      this.#stopEngine()
    }
    const onChange = (): void => running?.afterCommit(() => {})
    const engine = await this.#context.engines.open(format, {
      space,
      content: contentOf(log),
      leading: this,
      onChange,
      onEnd,
    })
    const written = format === embeddedFormat ? format : ownFormat
    running = this.#running = new RunningEngine(this.#context, this, { engine, format: written }, onEnd)
    if (!this.#hasEnded) return running
    this.#stopEngine()
    throw over
  }

  #closeChange(): void {
    this.openChange = undefined
    this.#endChange()
  }

  #stopEngine(): void {
    const running = this.#running
    this.#running = this.#opening = undefined
    running?.close()
  }

  /** Functions get their replies first. Their new requests are repeated until the next engine runs. */
  async #retireEngine(): Promise<void> {
    const running = this.#running!
    await running.drain()
    if (running === this.#running) this.#stopEngine()
  }

  #mayConvert(): boolean {
    // A leader that was elected without an engine would mark its snapshots with the embedded format.
    return this.#isConvertible() && ![this.#sharedFormat, this.#options.ownFormat].includes(embeddedFormat)
  }

  #isConvertible(): boolean {
    return this.log.snapshot!.format === embeddedFormat && !isInternalSpace(this.#options.space)
  }

  #isAdmitted(): boolean {
    return this.#context.edgesOf(this.#options.space).admitted.includes(this.#context.self)
  }

  /** Without a successor, the leader stays for the reads of Redis clients. Its SQLite needs the disk even to read. */
  #isDisabledByDisk(): boolean {
    const { self, diskError, edgesOf, stores } = this.#context
    const [{ space }, { members }] = [this.#options, this.#replica]
    if (diskError() === undefined) return false
    const able = edgesOf(space).live.filter(
      peer => peer !== self && members.includes(peer) && stores(peer, space),
    )
    return isDatabaseSpace(space) || 2 * able.length > members.length
  }

  #resign(pauseMs: number, successor?: string): void {
    if (!this.#hasEnded)
      this.#options.carryOut(this.#replica.lease.release(this.#context.clock.now(), pauseMs, successor))
  }

  async #maintain(): Promise<void> {
    const { clock, isClockRight } = this.#context
    let [reviewAt, reviewed] = [0, '']
    await this.until(this.#startIndex)
    while (!this.#hasEnded) {
      const layout = layoutOf(this.#context, this.#options.space)
      if (!isClockRight()) return this.#resign(abstainMs)
      if (this.#isDisabledByDisk()) return this.#handOver()
      if (this.#running !== undefined && (!this.#isAdmitted() || this.#mayConvert()))
        await this.#retireEngine()
      if (layout !== reviewed || clock.now() >= reviewAt) {
        const isDone = await this.#review()
        if (!isDone || layout !== reviewed) this.#usedAt = clock.now()
        reviewAt = isDone ? clock.now() + reviewMs : 0
        reviewed = layout
      }
      if (this.#running?.isInUse) this.#usedAt = clock.now()
      if (clock.now() > this.#usedAt + idleMs && !this.#running?.compact()) await this.#rest()
      else await pause(clock, roundMs)
    }
  }

  async #rest(): Promise<void> {
    if (!this.isConfirmed(this.log.last.index)) return this.#resign(0)
    this.#stopEngine()
    this.#replica.lease.pause()
    this.#sleep = Promise.withResolvers()
    await this.#sleep.promise
  }

  /** Changes the members as far as that is possible now. Returns whether nothing is left to do. */
  async #review(): Promise<boolean> {
    const { self, clock, edgesOf, stores } = this.#context
    const { space, homeReturn } = this.#options
    const replies = await this.#askEdges()
    const answered = new Map([...replies].map(([peer, { engine }]) => [peer, engine!]))
    this.#learnHome(replies)
    const healthyHome = this.#healthyHome(replies)
    const due = homeReturn.check(healthyHome, clock.now())
    const home = due === 'now' ? healthyHome : undefined
    for (const former = this.#replica.members; await this.until(this.log.members!.index);) {
      const { members } = this.#replica
      const { admitted } = edgesOf(space)
      const { unfit, add, remove } = nextStep({
        self,
        members,
        answered,
        home,
        admitted,
        format: this.log.snapshot!.format,
        stores: peer => stores(peer, space),
        isGivenUp: member => clock.now() > (this.#unfitSince.get(member) ?? clock.now()) + replaceMs,
      })
      for (const member of this.#unfitSince.keys())
        if (!unfit.includes(member)) this.#unfitSince.delete(member)
      for (const member of unfit) this.#unfitSince.set(member, this.#unfitSince.get(member) ?? clock.now())
      const added = await this.#catchUp(add)
      if (this.#hasEnded) break
      if (this.openChange !== undefined) return false
      if (!this.#replica.isSettled) continue
      if (added !== undefined) this.#setMembers([...members, added])
      else if (remove !== undefined && remove !== self)
        this.#setMembers(members.filter(one => one !== remove))
      else {
        // A single copy serves only if the site has no other edge.
        const isSafe = members.length > 1 || !admitted.some(peer => peer !== self && stores(peer, space))
        const isEstablished = Boolean(this.log.pointer?.index) || this.log.state!.id.generation > 1
        if (isSafe || isEstablished) this.#prepare(answered, former)
        if (remove === self) this.#handOver()
        else if (home !== undefined && members.includes(home)) await this.#goHome(home)
        return this.#isPrepared && add.length === 0 && remove === undefined && due === 'no'
      }
    }
    return true
  }

  /** The leader may have missed the owner's choice. */
  #learnHome(replies: ReadonlyMap<string, StoreReply>): void {
    const known = this.log.pointer
    const merged =
      known && [...replies.values()].reduce((own, { pointer }) => withLaterHome(own, pointer), known)
    if (merged !== known) isWritten(() => this.log.setPointer(merged))
  }

  /** The other edge must agree that it is the home, or the two could hand the store back and forth. */
  #healthyHome(replies: ReadonlyMap<string, StoreReply>): string | undefined {
    const { space } = this.#options
    const home = homeOf(this.#context, space)
    if (home === undefined || home === this.#context.self) return undefined
    const reply = replies.get(home)
    if (reply?.home !== home || reply.diskError !== undefined) return undefined
    return this.#context.stores(home, space) && canRead(reply.engine!, this.log.snapshot!.format)
      ? home
      : undefined
  }

  /** Running requests end here, and new ones wait for the home edge, so that none of them fails. */
  async #goHome(home: string): Promise<void> {
    const { clock, log } = this.#context
    if ((await this.#firstCaughtUp([home], this.#replica.commit)) === undefined) return
    this.#isLeaving = true
    await this.#opening?.catch(withoutFault)
    if (this.#running !== undefined) await this.#retireEngine()
    this.#options.homeReturn.tried(home, clock.now())
    if (await this.#firstCaughtUp([home], this.log.last.index)) {
      log.info({ site: this.#options.space, home }, 'a store moves to its home edge')
      this.#resign(handOverMs, home)
    }
    this.#isLeaving = false
  }

  #prepare(answered: ReadonlyMap<string, number>, former: readonly string[]): void {
    const { members } = this.#replica
    this.#sharedFormat = Math.min(...members.map(member => answered.get(member) ?? embeddedFormat))
    this.#announce([...former, ...answered.keys()])
    this.#isPrepared = true
    this.#options.carryOut([])
  }

  /** Returns the replies of the edges that have tested their engine. */
  async #askEdges(): Promise<Map<string, StoreReply>> {
    const { clock, edgesOf, ask } = this.#context
    const { space } = this.#options
    const home = homeOf(this.#context, space)
    const live = edgesOf(space).live.filter((peer, i) => i < witnessesMax || peer === home)
    const peers = [...new Set([...live, ...this.#replica.members])]
    const replies = await Promise.all(
      peers.map(peer =>
        within(clock, answerMs, ask(peer, space, { kind: 'find', wakes: false }).catch(withoutFault)),
      ),
    )
    return new Map(peers.flatMap((peer, i) => (replies[i]?.engine === undefined ? [] : [[peer, replies[i]]])))
  }

  /** Sends the log to future members. Returns one that has caught up, or undefined if that takes longer. */
  #catchUp(learners: readonly string[]): Promise<string | undefined> {
    const { commit } = this.#replica
    this.#options.carryOut(this.#replica.setLearners(learners, this.#context.clock.now()))
    return this.#firstCaughtUp(learners, commit)
  }

  async #firstCaughtUp(peers: readonly string[], index: number): Promise<string | undefined> {
    const { clock } = this.#context
    for (const endAt = clock.now() + catchUpMs; peers.length > 0 && clock.now() < endAt && !this.#hasEnded;) {
      const ready = peers.find(peer => this.#replica.hasCaughtUp(peer, index))
      if (ready !== undefined) return ready
      await pause(clock, pollMs)
    }
    return undefined
  }

  #setMembers(members: readonly string[]): void {
    this.#context.log.info({ site: this.#options.space, members }, 'the replicas of a store are changing')
    this.append([{ kind: 'members', bytes: jsonBytes(members) }])
  }

  #announce(others: readonly string[]): void {
    const { self, edgesOf, ask } = this.#context
    const { space } = this.#options
    const { index, list: members } = this.log.members!
    const peers = new Set([...edgesOf(space).admitted.slice(0, witnessesMax), ...others])
    const announced = `${members} ${[...peers].sort()} ${others.length} ${this.log.pointer?.namedAt}`
    if (announced === this.#announced) return
    this.#announced = announced
    const { id } = this.log.state!
    const known = this.log.pointer
    // A home that no longer serves the site is replaced, so that the site's stores stay together.
    const isHomeless = known?.home !== undefined && !edgesOf(space).admitted.includes(known.home)
    const home = isHomeless ? (homeOf(this.#context, space) ?? self) : known?.home
    // Each epoch repeats the members, and an edge waits for its disk when it saves a new pointer.
    const isSame = `${known?.members}` === `${members}` && (known?.home === home || known?.index === index)
    const isKnown = known?.index && compareIds(known.id, id) === 0 && isSame
    const pointer = isKnown ? known : { ...known, id, index, members, home }
    if (!isKnown) isWritten(() => this.log.setPointer(pointer))
    for (const peer of peers) ask(peer, space, { kind: 'point', pointer }).catch(withoutFault)
  }

  /** A leader never removes itself. It lets another member win, which then removes it. */
  #handOver(): void {
    const { self, ask } = this.#context
    const others = this.#replica.members.filter(member => member !== self)
    this.#resign(abstainMs)
    for (const peer of others)
      ask(peer, this.#options.space, { kind: 'find', wakes: true }).catch(withoutFault)
  }
}

/** The members and the witnesses of a store need a review when this text changes. */
export function layoutOf(context: StoreContext, space: string): string {
  const { admitted, live } = context.edgesOf(space)
  const able = live.filter(peer => context.stores(peer, space))
  const home = homeOf(context, space)
  return `${admitted.slice(0, witnessesMax)} ${able.slice(0, witnessesMax)} ${able.find(peer => peer === home)}`
}
