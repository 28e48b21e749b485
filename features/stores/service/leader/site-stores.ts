// Finds the leader of a site's store for the clients of this edge, and sends it the requests of functions.

import { boundedCache } from '../../../../base/cache-bound.ts'
import { createSingleFlight } from '../../../../base/concurrency/single-flight.ts'
import { within } from '../../../../base/concurrency/within.ts'
import { Fault, isFault, withoutFault } from '../../../../base/fault.ts'
import { DamageFault } from '../../../../base/io/damaged-files.ts'
import { isWritten } from '../../../../services/key-value/store-log.ts'
import { describeSpace } from '../../../../services/key-value/value-spaces.ts'
import { isLargeRequest } from '../large-values.ts'
import { homeOf, storesOfSite } from './home-edge.ts'
import { isRead } from './leaderless-reads.ts'
import { LocalStores } from './local-stores.ts'
import { pause, type StoreContext, witnessesMax } from './store-context.ts'
import type { KeyRequest, KeyResult, StoreReply, StoreRequest } from './store-messages.ts'
import { type Location, Survey } from './survey.ts'

/** How long a client waits for a leader. Covers an election. */
const waitMs = 6000
/** Longest wait for a store to be created or loaded. A function has 30 s to respond. */
const waitMsMax = 25_000
const retryMs = 200
/** How long a failure is cached, so that clients do not time out one after another. */
const failureMs = 500
const checkMs = 1000
/** How long after its last reply a leader gets writes without a liveness check. */
const aliveMs = 100
const sitesMax = 10_000
/** At most this many stores are woken in one round after edges have changed. */
const wokenMax = 20
const provenMax = 100
/** Timeout for the members to explain a failed write. */
const causeMs = 300

const salvaging = 'the file of stores is damaged, and its intact stores are being copied'

function damageOf(space: string, { damagedEdges }: Survey): Fault | undefined {
  if (damagedEdges === undefined) return undefined
  return new DamageFault(`${describeSpace(space)} cannot be used: a file on ${damagedEdges} is damaged`)
}

type Known = { readonly untilAt: number; readonly outcome: Location | Fault }

export class SiteStores {
  readonly local: LocalStores
  readonly #context: StoreContext
  readonly #known = boundedCache<string, Known>(sitesMax)
  readonly #searches = createSingleFlight<Known>()
  readonly #repliedAt = new WeakMap<Location, number>()
  readonly #pings = createSingleFlight<StoreReply>()

  /** `context.ask` is used for other edges only. */
  constructor(context: StoreContext) {
    const ask = (peer: string, space: string, request: StoreRequest): Promise<StoreReply> =>
      peer === context.self ? this.local.answer(peer, space, request) : context.ask(peer, space, request)
    this.#context = { ...context, ask }
    this.local = new LocalStores(this.#context)
  }

  /** The result may be out of date. Fault net/unreachable. */
  async locate(space: string): Promise<Location> {
    const { clock, isClockRight } = this.#context
    if (!isClockRight())
      throw new Fault('net/unreachable', 'the clock of this edge is wrong; use another edge')
    const known = this.#known.get(space)
    const isValid = known !== undefined && clock.now() < known.untilAt
    const { outcome } = isValid ? known : await this.#searches.join(space, () => this.#search(space))
    if (outcome instanceof Fault) throw outcome
    return outcome
  }

  /**
   * Calls `attempt` with the leader until it returns a result. It must return undefined only if it has changed
   * nothing. Fault net/unreachable.
   */
  async atLeader<Result>(
    space: string,
    attempt: (leader: Location) => Promise<Result | undefined>,
  ): Promise<Result> {
    const { clock } = this.#context
    for (let tries = 0, endAt = clock.now() + waitMsMax; tries < 2 || clock.now() < endAt; tries++) {
      if (tries > 1) await pause(clock, retryMs)
      const leader = await this.locate(space)
      const result = await attempt(leader)
      if (result !== undefined) return result
      this.#forget(space, leader)
    }
    throw this.#failure(space, 'the leader of the store has not loaded it in time')
  }

  /** Faults: store/full, net/unreachable. After the latter, a write may or may not have happened. */
  async run(space: string, request: KeyRequest): Promise<KeyResult> {
    if (!isRead(request)) return this.#runAtLeader(space, request)
    const result = await this.#readAtMembers(space, request)
    // The search for a leader may be the first to find a broken disk.
    const again = async (error: unknown) =>
      (await this.#readAtMembers(space, request)) ?? Promise.reject(error)
    return result ?? this.#runAtLeader(space, request).catch(again)
  }

  async #readAtMembers(space: string, request: KeyRequest): Promise<KeyResult | undefined> {
    for (const peer of this.local.leaderless.membersToAsk(space)) {
      const reply = await this.#context.ask(peer, space, request).catch(withoutFault)
      if (reply?.result !== undefined) return reply.result
    }
    return undefined
  }

  #runAtLeader(space: string, request: KeyRequest): Promise<KeyResult> {
    const { self, clock, ask, isReachable } = this.#context
    return this.atLeader(space, async leader => {
      if (leader.peer !== self && !(await isReachable(leader.peer))) return undefined
      if (leader.peer !== self && !isRead(request) && !(await this.#isAlive(space, leader))) return undefined
      try {
        const asking = ask(leader.peer, space, request)
        if ((request.kind === 'sql' || isLargeRequest(request)) && leader.peer !== self)
          await this.#whileLeading(space, leader, asking)
        const { result } = await asking
        this.#repliedAt.set(leader, clock.now())
        return result
      } catch (error) {
        if (!isFault(error) || error.code === 'store/full') throw error
        if (isRead(request) || error.code === 'access/denied') return undefined
        this.#forget(space, leader)
        const asking = Survey.take(
          this.#context,
          space,
          [leader.peer],
          ({ writeFailures }) => writeFailures !== undefined,
        )
        const cause = (await within(clock, causeMs, asking))?.writeFailures ?? error.message
        throw this.#failure(space, `the write may or may not have happened: ${cause}`)
      }
    })
  }

  /** Whether an edge still leads in the same epoch. If it does not answer at once, the others are asked. */
  async stillLeads(space: string, leader: Location): Promise<boolean> {
    const { clock, ask } = this.#context
    const asking = ask(leader.peer, space, { kind: 'find', wakes: false }).catch(withoutFault)
    if ((await within(clock, checkMs, asking))?.leads === leader.epoch) return true
    this.#forget(space, leader)
    const now = await this.locate(space).catch(withoutFault)
    return now?.peer === leader.peer && now.epoch === leader.epoch
  }

  /** Wakes the stores whose edges have changed, so that their leaders replace members. */
  async review(): Promise<void> {
    this.prove()
    await Promise.all(this.local.review(wokenMax).map(space => this.#survey(space, true)))
  }

  /** Call it when the edge starts, and when others appear. */
  prove(): void {
    this.local.prove(provenMax)
  }

  /** The owner has replaced all edges that were the first of a site. They may know a store, so they must be asked. */
  async follow(space: string, formerEdges: readonly string[]): Promise<void> {
    const log = this.#context.logs.of(space)
    const id = { generation: 0, foundedAt: 0, nonce: 0 }
    const pointer = { id, index: 0, members: formerEdges.slice(0, witnessesMax) }
    if (log.pointer === undefined) isWritten(() => log.setPointer(pointer))
    const survey = await this.#survey(space, true)
    if (survey.isEmpty && log.pointer === pointer) isWritten(() => log.setPointer(undefined))
  }

  /**
   * Continues a store that has no leader from its newest copy, or empty if no edge that answers has one. Faults:
   * net/unreachable, store/full.
   */
  async recover(space: string): Promise<'intact' | 'recovered' | 'emptied'> {
    this.#known.delete(space)
    if ((await this.locate(space).catch(withoutFault)) !== undefined) return 'intact'
    const survey = await this.#survey(space, true)
    const [best, damage] = [survey.bestCopy, damageOf(space, survey)]
    if (damage !== undefined) throw damage
    const { isGranted } = await (best === undefined
      ? this.local.found(space, true)
      : this.#context.ask(best.peer, space, { kind: 'recover', id: best.copy.pointer.id }))
    if (!isGranted) throw new Fault('net/unreachable', 'the store changed during its recovery')
    this.#known.delete(space)
    await this.locate(space)
    return best === undefined ? 'emptied' : 'recovered'
  }

  /** Like `locate`, but wakes the members even if this edge knew a leader. */
  wake(space: string): Promise<Location> {
    this.#known.delete(space)
    return this.locate(space)
  }

  /** Whether any edge that answers has heard of the store. Undefined if none has, but too few answer. */
  async isKnown(space: string, liveMax = witnessesMax): Promise<boolean | undefined> {
    const { self, logs, edgesOf } = this.#context
    if (logs.of(space).pointer !== undefined) return true
    const { admitted, live } = edgesOf(space)
    const survey = await Survey.take(this.#context, space, [self, ...live.slice(0, liveMax)])
    if (survey.pointers.length > 0 || !survey.isEmpty) return true
    const isCertain = survey.hasMajority(admitted) && !survey.mayHideStore(admitted.slice(0, witnessesMax))
    return isCertain ? false : undefined
  }

  /** Returns the home edge of a site, and the edges that lead its stores now. It creates no store. */
  async findHome(tenure: string): Promise<{ home: string | undefined; leaders: string[] }> {
    const surveys = await Promise.all(storesOfSite(tenure).map(space => this.#survey(space, true)))
    const leaders = new Set(surveys.flatMap(({ leader }) => leader?.peer ?? []))
    return { home: homeOf(this.#context, tenure), leaders: [...leaders] }
  }

  /** Notes the owner's choice in the pointers of all stores. Their leaders then hand over. Fault net/unreachable. */
  async nameHome(tenure: string, home: string): Promise<void> {
    const { self, logs, clock, date, edgesOf, ask } = this.#context
    await this.wake(tenure)
    await this.findHome(tenure)
    const pointers = storesOfSite(tenure).map(space => [space, logs.of(space).pointer] as const)
    const namedAt = Math.max(Math.round(date()), ...pointers.map(([, one]) => (one?.namedAt ?? 0) + 1))
    for (const [space, known] of pointers) {
      if (!known?.index) continue
      const peers = new Set([self, home, ...known.members, ...edgesOf(space).live.slice(0, witnessesMax)])
      const point = { kind: 'point', pointer: { ...known, home, namedAt } } as const
      await within(
        clock,
        checkMs,
        Promise.all([...peers].map(peer => ask(peer, space, point).catch(withoutFault))),
      )
      const isStored = ({ replies }: Survey): boolean =>
        2 * known.members.filter(peer => replies.get(peer)?.pointer?.namedAt === namedAt).length >
        known.members.length
      if (!isStored(await Survey.take(this.#context, space, known.members, isStored)))
        throw this.#failure(space, `too few edges of ${describeSpace(space)} have stored the home edge`)
    }
  }

  /** Names the edges whose disks keep the store from accepting writes. It writes nothing. */
  async blockingDisks(space: string): Promise<string | undefined> {
    const { self, edgesOf } = this.#context
    const edges = [self, ...edgesOf(space).live.slice(0, witnessesMax)]
    return (await Survey.take(this.#context, space, edges, () => false)).blockingDisks
  }

  /** The connection to a dead edge can look open, and a write that was sent into it must not be repeated. */
  async #isAlive(space: string, leader: Location): Promise<boolean> {
    const { clock, ask } = this.#context
    if (clock.now() - (this.#repliedAt.get(leader) ?? -Infinity) < aliveMs) return true
    const ping = () => ask(leader.peer, space, { kind: 'find', wakes: false })
    return (await this.#pings.join(`${leader.peer} ${space}`, ping).catch(withoutFault)) !== undefined
  }

  /** Waits for a reply that may take long. Fault net/unreachable. */
  async #whileLeading(space: string, leader: Location, asking: Promise<unknown>): Promise<void> {
    const settled = Promise.allSettled([asking])
    let current: Location | undefined
    while ((await within(this.#context.clock, checkMs, settled)) === undefined) {
      if (await this.stillLeads(space, current ?? leader)) current ??= leader
      else {
        // The epoch may have been out of date from the start, because the same edge often wins again after a pause.
        current = current === undefined ? await this.locate(space).catch(withoutFault) : undefined
        if (current?.peer !== leader.peer)
          throw new Fault('net/unreachable', 'the leader of the store has changed')
      }
    }
  }

  #forget(space: string, leader: Known['outcome']): void {
    if (this.#known.get(space)?.outcome === leader) this.#known.delete(space)
  }

  async #search(space: string): Promise<Known> {
    const { self, clock, edgesOf, random } = this.#context
    const remember = (outcome: Known['outcome'], forMs: number): Known => {
      const known = { outcome, untilAt: clock.now() + forMs }
      this.#known.set(space, known)
      if (!(outcome instanceof Fault)) this.#repliedAt.set(outcome, clock.now())
      return known
    }
    let why = ''
    let hint: string | undefined
    const lastAt = clock.now() + waitMsMax
    for (let tries = 0, endAt = clock.now() + waitMs; clock.now() < Math.min(endAt, lastAt); tries++) {
      const startedAt = clock.now()
      why = 'this edge does not serve the site'
      hint = undefined
      if (edgesOf(space).admitted.includes(self)) {
        why = 'this edge cannot reach a majority of the edges that store the site'
        const before = this.#context.logs.of(space).pointer
        const survey = await this.#survey(space, tries > 0 || before === undefined)
        if (survey.leader !== undefined) return remember(survey.leader, Number.POSITIVE_INFINITY)
        const damage = tries > 0 ? damageOf(space, survey) : undefined
        if (damage !== undefined) return remember(damage, failureMs)
        const obstacle = this.#context.logs.isSalvaging() ? salvaging : survey.obstacle(space)
        const { missingEngine } = survey
        if (obstacle !== undefined) why = obstacle
        else if (missingEngine !== undefined) {
          why = `${describeSpace(space)} ${missingEngine.cause}`
          hint = missingEngine.hint
        } else if (!survey.replies.has(self) || survey.hasMajority(edgesOf(space).admitted))
          endAt = clock.now() + waitMs
        const { isGranted } = (await this.#repair(space, survey).catch(withoutFault)) ?? {}
        if (isGranted) continue
      }
      await pause(clock, startedAt + retryMs * (1 + random.next()) - clock.now())
    }
    return remember(this.#failure(space, why, hint), failureMs)
  }

  /** A function learns only a status, so the log has the cause. */
  #failure(
    space: string,
    what: string,
    hint = '`inxt doctor` shows which edges are down or cannot write.',
  ): Fault {
    this.#context.log.warn({ site: space, what, hint }, 'a store did not answer')
    return new Fault('net/unreachable', what, {
      meaning: 'The store of the site cannot be used now. It resumes automatically once the cause is fixed.',
      hint,
    })
  }

  async #survey(space: string, isWide: boolean): Promise<Survey> {
    const { self, edgesOf } = this.#context
    const others = isWide ? edgesOf(space).live.slice(0, witnessesMax) : []
    const survey = await Survey.take(this.#context, space, [self, ...others])
    this.local.learn(space, survey.announced)
    return survey
  }

  /** Creates a store that is missing, and recovers one whose majority is gone for good. */
  async #repair(space: string, survey: Survey): Promise<StoreReply> {
    const { edgesOf, stores, ask } = this.#context
    if (survey.isEmpty) {
      const edges = [survey.newHome(space), ...edgesOf(space).live]
      const creator = edges.find(peer => survey.replies.has(peer) && stores(peer, space))
      return creator === undefined ? {} : ask(creator, space, { kind: 'found' })
    }
    if (!survey.isBeyondRepair) return {}
    // The first answers may be from different moments of a change of members.
    const again = await this.#survey(space, true)
    const best = again.bestCopy
    const isSame = again.leader === undefined && again.newest?.index === survey.newest?.index
    if (best === undefined || !isSame || !again.isBeyondRepair) return {}
    return ask(best.peer, space, { kind: 'recover', id: best.copy.pointer.id })
  }
}
