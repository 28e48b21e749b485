// Keeps the copies of the built-in chain equal, takes changes to the sequencer, and replaces a lost one.
//
// Each edge keeps a request (exchange.ts) open at the sequencer, where the next one confirms what the last one
// delivered. It also asks all other edges now and then, and often while changes wait. Only a failover begins a
// term (docs/design/private-networks.md): that of an operator, or one on which all other edges agree.

import type { Envelope } from '../../../base/api/chain.ts'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { asFault, Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { alignedMs } from '../../../base/io/interval.ts'
import type { RpcAnswer } from '../../io/rpc-endpoint.ts'
import { type ChainPeer, compareTerms } from '../blocks.ts'
import { peerKeyOf } from '../signatures.ts'
import { addressList, describeSplit, type Obstacle, sideAgainst } from '../split.ts'
import { absentEdgesHint, absentSequencerHint, absentWitnesses, blockedPath } from '../waiting-hints.ts'
import type { ServerAddress } from '../whereabouts.ts'
import type { ChainCopy } from './chain-copy.ts'
import { type Comparison, compareCopies } from './compare-copies.ts'
import { diskObstacle, Exchange, type ExchangeOptions } from './exchange.ts'
import { beginTerm, contested, isFailoverNear, isSuccessor } from './failover.ts'
import type { DryRun, LedgerCalls } from './ledger.ts'
import { planRepair, type RepairPlan, repair } from './repair.ts'
import { compareWithUnknown } from './unknown-edges.ts'

export const usualTimes = {
  /** Long-poll timeout: how long the sequencer holds a request without a new block. */
  holdMs: 5000,
  /** Response timeout, on top of the time for which an edge holds the request. */
  answerMs: 8000,
  retryMs: 1000,
  /** Interval for polling all edges while changes can be made. */
  surveyMs: 60_000,
  /** How long a change waits for an unreachable edge. It waits three times as long for its confirmation. */
  patienceMs: 5000,
  /** Silence after which a sequencer is replaced. One that cannot write resigns after half of it. */
  goneMs: 60_000,
}

export interface ReplicaOptions extends Omit<ExchangeOptions, 'times' | 'stopped' | 'obstacle' | 'resigns'> {
  readonly ledger: Pick<LedgerCalls, 'blocksAfter' | 'hashAt' | 'check'>
  /** Returns servers that may be edges of this network, without those at the `known` addresses. */
  readonly possibleEdges: (
    known: readonly string[],
    stopped: AbortSignal,
  ) => Promise<readonly ServerAddress[]>
  readonly times?: typeof usualTimes
}

export interface FailoverResult {
  readonly height: number
  readonly isChanged: boolean
  readonly isConfirmed: boolean
  readonly unreachable: string[]
}

const unconfirmed = 'The change is not confirmed, but may still take effect'
const waitMeaning = 'All sites are served as before, and only changes wait.'

export class Replica {
  readonly #options: ReplicaOptions
  readonly #copy: ChainCopy
  readonly #times: typeof usualTimes
  readonly #self: string
  readonly #stopped = new AbortController()
  readonly #exchange: Exchange
  readonly #failovers = createKeyedMutex()
  #running: Promise<unknown> = Promise.resolve()
  #hasSurveyed = false
  #hasSearched = false
  #isLeaving = false
  /** Why this edge could not store its last block as the sequencer. */
  #unsealed: Fault | undefined
  #unwritableSince: number | undefined

  constructor(options: ReplicaOptions) {
    this.#options = options
    this.#copy = options.copy
    this.#times = options.times ?? usualTimes
    this.#self = peerKeyOf(options.key)
    this.#exchange = new Exchange({
      ...options,
      times: this.#times,
      stopped: this.#stopped.signal,
      obstacle: () => this.#ownObstacle() ?? this.#diskObstacle(),
      resigns: () => this.#resigns(),
    })
  }

  /** Fetches the chain from the first edge that answers. Throws Fault chain/unreachable if it has no block then. */
  async download(): Promise<void> {
    let failure: Fault | undefined = new Fault('chain/unreachable', 'no other edge is known')
    for (const peer of this.#copy.peers()) {
      failure = await this.#exchange.fetch(peer).then(() => undefined, asFault)
      if (failure === undefined) return
    }
    if (this.#copy.tip.number >= 0) return
    throw new Fault(
      'chain/unreachable',
      `this edge lacks the chain, and cannot fetch it: ${failure.message}`,
      {
        meaning: 'An edge of a private network needs a copy of its chain.',
        hint: 'Start another edge of the network, or restore a backup.',
      },
    )
  }

  /** Resolves when all other edges were asked once, or after a short time. */
  async start(): Promise<void> {
    this.#running = Promise.all([
      this.#repeat(() => this.#follow()),
      this.#repeat(() => this.#survey()),
      this.#repeat(this.#searcher()),
      this.#repeat(this.#successor()),
    ])
    await this.#until(() => this.#hasSurveyed, this.#times.retryMs)
  }

  /** Gives up the role of the sequencer for the rest of this run. Resolves when another edge has it, or cannot. */
  async handOver(signal: AbortSignal): Promise<void> {
    this.#isLeaving = true
    this.#copy.notify()
    const isOver = (): boolean => this.#copy.term.sequencer !== this.#self || !this.#isFailoverNear()
    await this.#copy.until(isOver, 2 * this.#times.answerMs, signal)
  }

  async stop(): Promise<void> {
    this.#stopped.abort()
    await this.#running
    await this.#copy.settled()
  }

  /** Returns why no change can be made through this edge now. `runs` tells of edges that gossip finds alive. */
  obstacle(runs?: (peerKey: string) => boolean): Obstacle | undefined {
    const { isSequencer, term } = this.#copy
    return (
      this.#ownObstacle(runs) ??
      (isSequencer ? this.#diskObstacle() : this.#exchange.obstacleAt(term.sequencer))
    )
  }

  /** Takes the result of the last test write. After a failed block, only a new one proves that the disk works. */
  async checkDisk(fault: Fault | undefined): Promise<void> {
    this.#exchange.diskFault = fault
    if (!this.#copy.isSequencer) this.#unsealed = undefined
    else if (this.#unsealed !== undefined && fault === undefined) await this.renewTime().catch(withoutFault)
    this.#unwritableSince = this.#diskObstacle() && (this.#unwritableSince ?? realClock.now())
  }

  /** Returns undefined unless another edge has a chain that has split from this one. */
  split(): Obstacle | undefined {
    const others = this.#exchange.splits()
    return others.length === 0 ? undefined : describeSplit(this.#copy.term, others)
  }

  /** Returns whether an edge answers whose chain has won against this one. */
  hasLostSplit(): boolean {
    return this.#winners().some(({ peerKey }) => this.#exchange.isAnswering(peerKey))
  }

  /** Returns whether another edge of this chain answers. */
  hasCompany(): boolean {
    return this.#copy.peers().some(({ peerKey }) => this.#exchange.isAnswering(peerKey))
  }

  /** Returns whether an edge that answers has later blocks. */
  isOutrun(): boolean {
    return this.#exchange.isAnyAhead()
  }

  /** Returns why clients should ask another edge, which has the present chain. */
  outdated(): string | undefined {
    if (this.hasLostSplit()) return 'its chain has split from that of the network'
    const fault = this.#exchange.unstored ?? this.#exchange.diskFault
    return fault !== undefined && this.#exchange.isAnyAhead() ? fault.message : undefined
  }

  /** As `compareCopies`. */
  async compare(patienceMs: number): Promise<Comparison> {
    const hasAllBlocks = (): boolean => this.#doubt() === undefined
    const parts = { copy: this.#copy, exchange: this.#exchange, hasAllBlocks, stopped: this.#stopped.signal }
    const { isBehind, unheard } = await compareCopies(parts, patienceMs)
    return { isBehind: isBehind || this.hasLostSplit(), unheard }
  }

  /** As `Exchange.answer`. */
  answerSync(...request: Parameters<Exchange['answer']>): Promise<Envelope> {
    return this.#exchange.answer(...request)
  }

  /**
   * Resolves when the transaction is confirmed and this edge shows it. `dryRun` is its result on this edge. Throws
   * access/denied, and chain/unreachable while changes wait, with the detail `isFailover` if a second try can succeed.
   */
  async send(transaction: string, dryRun: DryRun, mayForward: boolean): Promise<RpcAnswer> {
    const { term } = this.#copy
    return this.#send(transaction, dryRun, mayForward).catch(error => {
      const isFailover = compareTerms(this.#copy.term, term) !== 0 || this.#isFailoverNear()
      if (!isFault(error, 'chain/unreachable') || !isFailover) throw error
      const mayTakeEffect = error.message.includes(unconfirmed)
      throw new Fault(error.code, error.message, { ...error, details: { isFailover, mayTakeEffect } })
    })
  }

  #isFailoverNear(): boolean {
    return isFailoverNear({ copy: this.#copy, exchange: this.#exchange, self: this.#self })
  }

  async #send(transaction: string, dryRun: DryRun, mayForward: boolean): Promise<RpcAnswer> {
    if ('refusal' in dryRun) return dryRun
    const copy = this.#copy
    // Anybody can send an old transaction again, which must cause no work at the sequencer.
    if ('block' in dryRun && dryRun.block <= copy.confirmed.number && !copy.isTakenOver)
      return { result: dryRun.hash }
    // Edges that are gone must be removable although nobody else could confirm that.
    const isRemoval = 'edges' in dryRun && dryRun.edges.length < copy.tip.edges.length
    const isPossible = (): boolean =>
      this.#ownObstacle() === undefined || (isRemoval && copy.isSequencer && this.#doubt() === undefined)
    await this.#until(() => !this.#isSearching(), 2 * this.#times.answerMs)
    const waitMs = this.#times.patienceMs + (this.#hasSurveyed ? 0 : this.#times.answerMs)
    if (!(await this.#until(isPossible, waitMs))) throw this.#refusal('Nothing was changed')
    if (!copy.isSequencer && mayForward) return this.#forward(transaction)
    if (!copy.isSequencer) throw this.#refusal('Nothing was changed')
    const { term } = copy
    const sealed = 'block' in dryRun ? dryRun.block : await this.#seal([transaction])
    if (sealed === undefined) throw this.#refusal('Nothing was changed')
    if (typeof sealed === 'object') return sealed
    const isSameTerm = (): boolean => compareTerms(copy.term, term) === 0
    const isConfirmed = (): boolean => isSameTerm() && copy.confirmed.number >= sealed
    const isHopeless = (): boolean =>
      !copy.isSequencer ||
      !isSameTerm() ||
      (!isRemoval && this.#ownObstacle() !== undefined) ||
      this.#isAlone()
    await this.#until(() => isConfirmed() || isHopeless(), 3 * this.#times.patienceMs)
    if (isConfirmed()) return { result: dryRun.hash }
    throw this.#refusal(unconfirmed)
  }

  /** Adds a transaction without waiting for a witness. It takes effect with the next confirmed block. */
  async add(transaction: string, dryRun: Exclude<DryRun, { refusal: unknown }>): Promise<RpcAnswer> {
    if (!this.#copy.isSequencer || this.#doubt() !== undefined) throw this.#refusal('Nothing was changed')
    const sealed = 'block' in dryRun ? dryRun.block : await this.#seal([transaction])
    if (sealed === undefined) throw this.#refusal('Nothing was changed')
    return typeof sealed === 'object' ? sealed : { result: dryRun.hash }
  }

  /** Asks an edge now. Returns whether it answers with its key, or still sends requests. */
  async isRunning(peer: ChainPeer): Promise<boolean> {
    if (peer.peerKey === this.#self) return true
    const [exchange, askedAt] = [this.#exchange, realClock.now()]
    if ((await exchange.greet(peer).catch(withoutFault)) !== undefined) return true
    // One failed request says little about an edge that was just heard. Its next message comes within this time.
    const waitMs = exchange.isAnswering(peer.peerKey) ? 2 * this.#times.holdMs : 0
    return this.#until(
      () => exchange.isOneWay(peer.peerKey) || exchange.isHeardSince(peer.peerKey, askedAt),
      waitMs,
    )
  }

  /** Adds an empty block if changes can be made, so that the newest block has the current time. */
  async renewTime(): Promise<void> {
    if (this.#copy.isSequencer && this.#ownObstacle() === undefined) await this.#seal([])
  }

  /** Makes this edge the sequencer, leaving out the edges at the addresses in `without`. Throws Faults. */
  takeOver(without: readonly string[], isStillWanted?: () => boolean): Promise<FailoverResult> {
    return this.#failovers('', async () => {
      const copy = this.#copy
      const parts = { copy, exchange: this.#exchange, self: this.#self, without, isStillWanted }
      const { isChanged, unreachable } = await beginTerm(parts)
      if (isChanged) {
        const position = { term: copy.term.number, block: copy.tip.number }
        this.#options.log.info(position, 'this edge is the sequencer now')
      }
      const isAway = ({ peerKey }: ChainPeer): boolean => unreachable.some(peer => peer.peerKey === peerKey)
      const isConfirmed = await this.#until(
        () => copy.confirmed.number === copy.tip.number && this.obstacle() === undefined,
        copy.witnesses().every(isAway) ? 0 : 3 * this.#times.patienceMs,
      )
      if (!copy.isSequencer) throw contested()
      return {
        height: copy.tip.number,
        isChanged,
        isConfirmed,
        unreachable: unreachable.map(peer => peer.address),
      }
    })
  }

  /** As `planRepair`. */
  planRepair(): Promise<RepairPlan | undefined> {
    return planRepair({ ...this.#options, exchange: this.#exchange })
  }

  /** As `repair`. */
  repair(plan: RepairPlan): Promise<string> {
    return repair({ ...this.#options, exchange: this.#exchange }, plan)
  }

  #ownObstacle(runs?: (peerKey: string) => boolean): Obstacle | undefined {
    const [copy, exchange] = [this.#copy, this.#exchange]
    const [sequencer, own] = [copy.addressOf(copy.promise.sequencer), this.#options.place.address]
    if (this.#winners().length > 0) return this.split()
    // A sequencer that cannot write has not recorded that it was replaced.
    const isFollower = !copy.isSequencer || exchange.isAnyAhead()
    if (exchange.unstored !== undefined && isFollower) return exchange.witnessObstacle()
    if (copy.isTakenOver)
      return {
        what: `${sequencer} has begun to take over`,
        hint: `If this persists, run \`inxt network take-over\` on ${own}.`,
      }
    if (!copy.isSequencer) {
      const peer = this.#peerOf(copy.term.sequencer)
      if (exchange.isInContact(copy.term.sequencer)) return undefined
      if (peer !== undefined && (exchange.isOneWay(peer.peerKey) || runs?.(peer.peerKey)))
        return blockedPath(own, exchange.locate(peer))
      return { what: `the sequencer ${sequencer} does not answer`, hint: this.#failoverHint() }
    }
    const [doubt, witnesses] = [this.#doubt(), copy.witnesses()]
    if (doubt !== undefined) return doubt
    if (witnesses.length === 0 || witnesses.some(({ peerKey }) => exchange.isInContact(peerKey)))
      return undefined
    const reported = witnesses
      .filter(({ peerKey }) => !exchange.isSilent(peerKey))
      .map(({ peerKey }) => exchange.obstacleAt(peerKey))
      .find(Boolean)
    if (exchange.splits().length > 0) return this.split()
    const [first, second] = witnesses.filter(({ peerKey }) => exchange.isReached(peerKey))
    // A witness that misses another one cannot know that the sequencer reaches both.
    if (second !== undefined && reported?.awaitsWitness)
      return { what: reported.what, hint: blockedPath(first!.address, second).hint }
    if (reported !== undefined) return reported
    if (first === undefined) return absentWitnesses(own, witnesses)
    return blockedPath(first.address, { ...this.#options.place, peerKey: this.#self })
  }

  #failoverHint(): string {
    const { term, tip } = this.#copy
    const hasHeard = this.#exchange.catchUp.hasHeard(term.sequencer)
    const sequencer = this.#copy.addressOf(term.sequencer)
    const own = this.#options.place.address
    const silent = tip.edges
      .filter(({ peerKey }) => peerKey !== this.#self && peerKey !== term.sequencer)
      .filter(peer => this.#exchange.isSilent(peer.peerKey) && !this.#exchange.isStaleRegistration(peer))
    return silent.length > 0
      ? absentEdgesHint(own, sequencer, silent)
      : absentSequencerHint(own, sequencer, tip.edges.length, hasHeard)
  }

  /** Returns why the sequencer cannot be sure that it has all confirmed blocks. */
  #doubt(): Obstacle | undefined {
    const exchange = this.#exchange
    const awaited = exchange.catchUp.awaitedToSeal()
    if (awaited.length === 0 && !exchange.isBehind && !this.#isSearching()) return undefined
    const own = this.#options.place.address
    if (exchange.unstored !== undefined) return exchange.witnessObstacle()
    if (exchange.splits().some(({ peer }) => awaited.some(({ peerKey }) => peerKey === peer.peerKey)))
      return this.split()
    if (awaited.length === 0)
      return {
        what: 'the sequencer is comparing its chain with the other edges',
        hint: 'Try again in a few seconds.',
      }
    const caller = awaited.find(({ peerKey }) => exchange.isOneWay(peerKey))
    if (caller !== undefined) return blockedPath(own, exchange.locate(caller))
    return {
      what: `the sequencer ${own} restarted, and is waiting for ${addressList(awaited)}, which may have later changes`,
      hint:
        'Start that edge. If it is permanently lost, run ' +
        `\`inxt network take-over --without ${addressList(awaited, ',')}\` on ${own}.`,
    }
  }

  /** An edge without known peers cannot otherwise learn that it was restored from an old backup. */
  #isSearching(): boolean {
    return !this.#hasSearched && this.#copy.peers().length === 0
  }

  /** A removal may end the wait of a witness that answers but confirms nothing. */
  #isAlone(): boolean {
    return !this.#copy.witnesses().some(({ peerKey }) => this.#exchange.isAnswering(peerKey))
  }

  #winners(): ChainPeer[] {
    const { term } = this.#copy
    return this.#exchange.splits().flatMap(other => (sideAgainst(term, other) === 'losing' ? other.peer : []))
  }

  /** Stays out of `#ownObstacle`, because each change retries the disk. */
  #diskObstacle(): Obstacle | undefined {
    const fault = this.#exchange.diskFault ?? this.#unsealed
    return fault && diskObstacle(`the sequencer ${this.#copy.addressOf(this.#self)}`, fault)
  }

  #resigns(): boolean {
    const since = this.#unwritableSince
    const isUnwritable = since !== undefined && realClock.now() - since >= this.#times.goneMs / 2
    return this.#isLeaving || (this.#copy.isSequencer && isUnwritable)
  }

  async #seal(transactions: readonly string[]): ReturnType<ChainCopy['seal']> {
    try {
      const result = await this.#copy.seal(transactions)
      // A refused transaction writes no block.
      if (typeof result === 'number') this.#unsealed = undefined
      return result
    } catch (error) {
      if (!isFault(error, 'store/full') && !isFault(error, 'state/unwritten')) throw error
      this.#unsealed = error
      const { what, hint } = this.#diskObstacle()!
      throw new Fault('chain/unreachable', `Nothing was changed: ${what}.`, { meaning: waitMeaning, hint })
    } finally {
      this.#copy.notify()
    }
  }

  async #forward(transaction: string): Promise<RpcAnswer> {
    const copy = this.#copy
    const { answerMs, patienceMs } = this.#times
    const sequencer = this.#exchange.locate(this.#peerOf(copy.term.sequencer)!)
    const limits = { timeoutMs: answerMs + 4 * patienceMs, signal: this.#stopped.signal }
    const answer = await this.#options.transport.forward(sequencer, transaction, limits).catch(error => {
      if (!isFault(error, 'net/unreachable')) throw error
      const what = `${unconfirmed}: the sequencer ${sequencer.address} does not answer.`
      throw new Fault('chain/unreachable', what, { meaning: waitMeaning, hint: this.#failoverHint() })
    })
    // The client's next request must find the change here. It is confirmed, so a failure only delays that.
    if ('result' in answer) await this.#exchange.fetch(sequencer).catch(withoutFault)
    return answer
  }

  #refusal(outcome: string): Fault {
    const { what = 'no second edge has stored it', hint = 'Run the command again.' } = this.obstacle() ?? {}
    return new Fault('chain/unreachable', `${outcome}: ${what}.`, { meaning: waitMeaning, hint })
  }

  async #follow(): Promise<void> {
    const { sequencer } = this.#copy.promise
    const isReplaced = (): boolean => this.#copy.promise.sequencer !== sequencer
    if (sequencer === this.#self) return void (await this.#until(isReplaced, this.#times.surveyMs))
    const peer = this.#peerOf(sequencer)
    const ended = new AbortController()
    const signal = AbortSignal.any([ended.signal, this.#stopped.signal])
    const watched = this.#copy.until(isReplaced, 3_600_000, signal).then(() => ended.abort())
    const state = (): string => `${this.#copy.tip.hash} ${this.#exchange.witnessObstacle()?.what}`
    const [startedAt, before] = [realClock.now(), state()]
    if (peer !== undefined) {
      const holdMs = this.#exchange.isInContact(sequencer) ? this.#times.holdMs : 0
      const answer = await this.#exchange.exchange(peer, { holdMs, signal }).catch(withoutFault)
      this.#exchange.setContact(sequencer, answer !== undefined)
      this.#copy.notify()
    }
    ended.abort()
    await watched
    // The requests of an edge that is not registered are not held.
    const hasNews = (): boolean => isReplaced() || state() !== before
    await this.#until(hasNews, startedAt + this.#times.retryMs - realClock.now())
  }

  async #survey(): Promise<void> {
    const { retryMs, surveyMs } = this.#times
    const exchange = this.#exchange
    // The others must hear at once if this edge agrees to a failover, or will not take over.
    const stance = (): string => `${exchange.missesSequencer()} ${this.#isLeaving}`
    const told = stance()
    await Promise.all(this.#copy.peers().map(peer => exchange.fetch(peer).catch(withoutFault)))
    this.#hasSurveyed = true
    exchange.isBehind = false
    this.#copy.notify()
    const endsAt = realClock.now() + surveyMs
    const isCalm = (): boolean =>
      !exchange.isBehind &&
      !this.obstacle() &&
      !exchange.witnessObstacle() &&
      !this.split() &&
      !exchange.missesSequencer() &&
      stance() === told
    do await this.#until(() => stance() !== told, alignedMs(2 * retryMs))
    while (!this.#stopped.signal.aborted && realClock.now() < endsAt && isCalm())
  }

  /** Returns a step that asks the possible edges: new ones at once, and all often while changes wait. */
  #searcher(): () => Promise<void> {
    const { possibleEdges, ledger, copy } = this.#options
    const { retryMs, surveyMs, holdMs } = this.#times
    let last = { places: '', at: Number.NEGATIVE_INFINITY }
    return async () => {
      const known = copy.peers().map(({ address }) => address)
      const places = await possibleEdges(known, this.#stopped.signal)
      const pauseMs = this.#ownObstacle() || this.split() ? holdMs : surveyMs
      if (JSON.stringify(places) !== last.places || realClock.now() > last.at + pauseMs) {
        await compareWithUnknown({ copy, ledger, exchange: this.#exchange, self: this.#self }, places)
        last = { places: JSON.stringify(places), at: realClock.now() }
        this.#hasSearched = true
        copy.notify()
      }
      await this.#until(() => false, alignedMs(retryMs))
    }
  }

  /** Returns a step that takes over when all edges agree, and that finishes its own interrupted failover. */
  #successor(): () => Promise<void> {
    const [copy, { log }] = [this.#copy, this.#options]
    const isAgreed = (): boolean => isSuccessor({ copy, exchange: this.#exchange, self: this.#self })
    const isOpen = (): boolean => copy.isTakenOver && copy.promise.sequencer === this.#self
    const pause = (): Promise<boolean> => this.#until(() => false, this.#times.goneMs / 6)
    let lastFailure = ''
    return async () => {
      if (!(await this.#until(() => !copy.isSequencer, this.#times.surveyMs))) return
      if (!(await this.#until(() => isAgreed() || isOpen(), this.#times.retryMs))) return
      if (isOpen()) await pause()
      else
        log.warn(
          { edge: copy.addressOf(copy.term.sequencer) },
          'the sequencer is unreachable or resigns: taking over',
        )
      const isWanted = (): boolean => !this.#stopped.signal.aborted && (isAgreed() || isOpen())
      if (!isWanted()) return
      const failure = await this.takeOver([], isWanted).then(() => undefined, asFault)
      if (failure !== undefined && failure.message !== lastFailure)
        log.warn({ what: failure.message }, 'this edge has not taken over')
      lastFailure = failure?.message ?? ''
      if (failure !== undefined && !isOpen()) await pause()
    }
  }

  async #repeat(step: () => Promise<void>): Promise<void> {
    while (!this.#stopped.signal.aborted) {
      await step().catch(async err => {
        this.#options.log.error({ err }, 'copying the chain failed because of a bug')
        await this.#until(() => false, this.#times.surveyMs)
      })
    }
  }

  #until(condition: () => boolean, withinMs: number): Promise<boolean> {
    return this.#copy.until(condition, withinMs, this.#stopped.signal)
  }

  #peerOf(key: string): ChainPeer | undefined {
    return this.#copy.peers().find(({ peerKey }) => peerKey === key)
  }
}
