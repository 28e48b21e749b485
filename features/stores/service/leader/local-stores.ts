// The part of this edge in the stores of all sites: it answers other edges, and keeps its copies and pointers.

import { createSingleFlight } from '../../../../base/concurrency/single-flight.ts'
import { within } from '../../../../base/concurrency/within.ts'
import { Fault, isFault, withoutFault } from '../../../../base/fault.ts'
import { DamageFault } from '../../../../base/io/damaged-files.ts'
import {
  compareIds,
  embeddedFormat,
  isComplete,
  isNewer,
  isWritten,
  jsonBytes,
  type Pointer,
  type StoreId,
} from '../../../../services/key-value/store-log.ts'
import { isDatabaseSpace, isInternalSpace } from '../../../../services/key-value/value-spaces.ts'
import { leaseMs } from '../../../../services/lease.ts'
import { createStore, nextId } from './create-store.ts'
import { homeOf, storesOfSite, withLaterHome } from './home-edge.ts'
import { type Leader, layoutOf } from './leader.ts'
import { LeaderlessReads } from './leaderless-reads.ts'
import { type StoreContext, witnessesMax } from './store-context.ts'
import { StoreCopy } from './store-copy.ts'
import type { MemberMessage, StoreReply, StoreRequest } from './store-messages.ts'

/** A member that was woken waits this long for the election before it answers. */
const electionWaitMs = 1400
/** An edge tries its engine at the first use. It answers without the outcome if that takes longer. */
const selfTestWaitMs = 400
/** How long a leader waits for its engine to start. Short enough to reply before the caller times out. */
const startWaitMs = 1000
/** An edge erases its copy when it is no member any more, and no leader has written to it for this time. */
const unusedCopyMs = 60_000

export class LocalStores {
  readonly leaderless: LeaderlessReads
  readonly #context: StoreContext
  #startedAt: number
  readonly #copies = new Map<string, StoreCopy>()
  readonly #creations = createSingleFlight<StoreReply>()
  /** Stores that this edge has claimed and may still create. */
  readonly #claiming = new Set<string>()
  readonly #layouts = new Map<string, string>()
  #isClosed = false

  constructor(context: StoreContext) {
    this.#context = context
    this.leaderless = new LeaderlessReads(context)
    this.#startedAt = context.clock.now()
    // To the other edges, a salvage looks like a restart.
    context.logs.onSalvage(() => {
      for (const space of this.#copies.keys()) this.#close(space)
      this.#startedAt = context.clock.now()
    })
  }

  /** Returns the leader of a store if it is this edge, and can serve clients now. */
  leaderOf(space: string): Leader | undefined {
    return this.#copies.get(space)?.leader
  }

  /** Members that the owner no longer admits take part until they have handed the store over. */
  mayTakePart(peer: string, space: string): boolean {
    if (this.#context.edgesOf(space).admitted.includes(peer)) return true
    const { members, pointer } = this.#context.logs.of(space)
    return (members?.list ?? pointer?.members ?? []).includes(peer)
  }

  receive(from: string, space: string, id: StoreId, message: MemberMessage): void {
    const { self, logs, edgesOf, stores } = this.#context
    if (this.#isClosed || logs.isSalvaging() || !this.mayTakePart(from, space)) return
    const log = logs.of(space)
    const order = log.state === undefined ? 1 : compareIds(id, log.state.id)
    const isReplaced =
      log.pointer !== undefined && log.pointer.index > 0 && compareIds(id, log.pointer.id) < 0
    if (order < 0 || isReplaced) return
    if (order > 0) {
      const isWelcome =
        message.kind === 'append' && edgesOf(space).admitted.includes(self) && stores(self, space)
      if (!isWelcome || !this.erase(space)) return
      if (!isWritten(() => log.setState({ id, vote: { epoch: 0 }, isVoter: false }))) return
    }
    this.#copyOf(space)?.receive(message, from)
  }

  /** Faults: access/denied, store/full, and net/unreachable if the outcome is unknown. */
  async answer(from: string, space: string, request: StoreRequest): Promise<StoreReply> {
    const { admitted } = this.#context.edgesOf(space)
    const isForMembers = request.kind === 'find' || request.kind === 'point'
    if (this.#isClosed || !(isForMembers ? this.mayTakePart(from, space) : admitted.includes(from)))
      throw new Fault('access/denied', 'the requesting edge does not serve this site')
    switch (request.kind) {
      case 'find':
        return this.#report(space, request.wakes)
      case 'found':
        return this.found(space, false)
      case 'claim':
        return { isGranted: this.#grant(space, request.pointer, request.replaces) }
      case 'point':
        this.learn(space, request.pointer)
        return {}
      case 'recover':
        return { isGranted: this.#recover(space, request.id) }
      default: {
        if (this.#copies.get(space)?.needsRenewal) await this.#report(space, true, true)
        const leader = this.leaderOf(space)
        if (leader === undefined) return { result: await this.leaderless.run(space, request) }
        const starting = leader.engine().catch(error => {
          // Without memory here, the request waits for another leader only if there can be one.
          if (!isFault(error, 'function/limited') || admitted.length > 1) return withoutFault(error)
          throw new Fault('store/full', `the store cannot be loaded: ${error.message}`, { hint: error.hint })
        })
        const engine = await within(this.#context.clock, startWaitMs, starting)
        return { result: await engine?.run(request) }
      }
    }
  }

  /** Creates the store here, unless the site has one. Faults: store/full, net/unreachable. */
  found(space: string, isForced: boolean): Promise<StoreReply> {
    const { self, edgesOf } = this.#context
    return this.#creations.join(space, async () => {
      if (!edgesOf(space).admitted.includes(self)) return {}
      try {
        const onClaim = (): void => void this.#claiming.add(space)
        const outcome = await createStore(this.#context, space, { isForced, onClaim })
        if (outcome === 'founded') this.#startAlone(space)
        return { isGranted: outcome === 'founded' }
      } finally {
        this.#claiming.delete(space)
      }
    })
  }

  /** Keeps a pointer that a leader has announced, if it is newer, and the later of the two homes. */
  learn(space: string, pointer: Pointer | undefined): void {
    const log = this.#context.logs.of(space)
    const known = log.pointer
    const isLater = pointer !== undefined && isNewer(pointer, known)
    const merged = isLater ? withLaterHome(pointer, known) : known && withLaterHome(known, pointer)
    if (merged !== known) isWritten(() => log.setPointer(merged))
    if (isLater && log.state !== undefined && compareIds(pointer.id, log.state.id) > 0) this.erase(space)
  }

  /** Erases copies that are no longer needed. Returns up to `countMax` stores whose edges have changed. */
  review(countMax: number): string[] {
    const { self, logs, clock, edgesOf } = this.#context
    const changed: string[] = []
    for (const space of logs.spaces()) {
      const { state, pointer } = logs.of(space)
      if (state === undefined || edgesOf(space).admitted.length === 0) continue
      const isUnused = clock.now() > (this.#copies.get(space)?.activeAt ?? this.#startedAt) + unusedCopyMs
      if (isUnused && this.#isLeftOut(space, pointer, self)) this.erase(space)
      else if (changed.length < countMax && this.#layouts.get(space) !== layoutOf(this.#context, space)) {
        this.#layouts.set(space, layoutOf(this.#context, space))
        changed.push(space)
      }
    }
    return changed
  }

  /** Starts the proofs of up to `countMax` copies, so that they can vote if another member fails later. */
  prove(countMax: number): void {
    const { logs, edgesOf } = this.#context
    const due = logs.spaces().flatMap(space => {
      const copy = this.#copyOf(space)
      if (copy === undefined || copy.isProven) return []
      return copy.waitsFor.length === 0 || copy.waitsFor.some(peer => edgesOf(space).live.includes(peer))
        ? copy
        : []
    })
    for (const copy of due.sort((a, b) => a.provingAt - b.provingAt || 0).slice(0, countMax))
      void copy.prove()
  }

  /** Returns false if the disk refuses. */
  erase(space: string): boolean {
    this.#close(space)
    return isWritten(() => this.#context.logs.of(space).erase())
  }

  close(): void {
    for (const space of this.#copies.keys()) this.#close(space)
    this.leaderless.close()
    this.#isClosed = true
  }

  /** Both the pointer and the log must say so, because this edge may have become a member again since either. */
  #isLeftOut(space: string, pointer: Pointer | undefined, self: string): boolean {
    const { members } = this.#context.logs.of(space)
    if (pointer === undefined || pointer.index === 0 || pointer.members.includes(self)) return false
    return members === undefined || members.index < pointer.index || !members.list.includes(self)
  }

  async #report(space: string, wakes: boolean, isForClient = false): Promise<StoreReply> {
    const engine = await this.#formatFor(space)
    if (engine !== undefined) this.#copies.get(space)?.useFormat(engine)
    if (wakes && engine !== undefined) await this.#wake(space, engine, isForClient)
    const log = this.#context.logs.of(space)
    const { state, members, last: position } = log
    const own = this.#copies.get(space)
    const copy = state && {
      pointer: { id: state.id, index: members?.index ?? 0, members: members?.list ?? [this.#context.self] },
      position,
      isComplete: isComplete(log),
      isVoter: state.isVoter,
      format: log.snapshot?.format,
      epoch: state.vote.epoch,
      holdsLease: own?.holdsLease,
      isCurrent: own?.isCurrent,
    }
    const leads = this.leaderOf(space)?.epoch
    const { self, edgesOf, isUnseen } = this.#context
    const witnesses = edgesOf(space).admitted.slice(0, witnessesMax)
    const unseen = state === undefined ? witnesses.filter(peer => peer !== self && isUnseen(peer)) : []
    const waitsFor = own === undefined || own.isCurrent ? unseen : own.waitsFor
    const isFounding = this.#claiming.has(space)
    if (this.#context.logs.isSalvaging()) throw new DamageFault('the file of stores is damaged')
    const hasLostCopy = (!copy?.isComplete && this.#context.logs.hasLost(space)) || undefined
    return {
      engine,
      copy,
      leads,
      hasLostCopy,
      pointer: log.pointer,
      isFounding,
      home: this.#context.isClockRight() ? homeOf(this.#context, space) : undefined,
      waitsFor,
      isFull: log.isFull,
      diskError: this.#context.diskError(),
    }
  }

  /** The records of objects never need the installed engine, so they do not start its self-test. */
  async #formatFor(space: string): Promise<number | undefined> {
    if (isInternalSpace(space) && !isDatabaseSpace(space)) return embeddedFormat
    return within(this.#context.clock, selfTestWaitMs, this.#context.engines.format())
  }

  /** Also wakes the site's other stores that this edge led last, because a page often uses several. */
  async #wake(space: string, format: number, isForClient: boolean): Promise<void> {
    const { self, logs } = this.#context
    for (const other of storesOfSite(space)) {
      if (other === space || logs.of(other).state?.vote.candidate !== self) continue
      const otherFormat = await this.#formatFor(other)
      if (otherFormat !== undefined) this.#copyOf(other)?.want(otherFormat)
    }
    this.#copyOf(space)?.want(format)
    if (isForClient) for (const one of storesOfSite(space)) this.#copies.get(one)?.startEngineEarly()
    await this.#copies.get(space)?.untilReady(electionWaitMs)
  }

  #grant(space: string, claim: Pointer, replaces: readonly StoreId[]): boolean {
    const log = this.#context.logs.of(space)
    if (this.#context.logs.hasLost(space)) return false
    const { pointer } = log
    const isFree = pointer === undefined || replaces.some(id => compareIds(id, pointer.id) === 0)
    return isFree && !isComplete(log) && isWritten(() => log.setPointer({ ...claim, index: 0 }))
  }

  /** Makes this copy a new store with this edge as its only member. */
  #recover(space: string, former: StoreId): boolean {
    const { self, logs } = this.#context
    const log = logs.of(space)
    if (log.state === undefined || compareIds(former, log.state.id) !== 0 || !isComplete(log)) return false
    if (this.leaderOf(space) !== undefined) return false
    this.#close(space)
    const [id, epoch] = [nextId(this.#context, former), log.state.vote.epoch + 1]
    log.setState({ id, vote: { epoch }, isVoter: true })
    log.write(log.last.index + 1, [{ epoch, kind: 'members', bytes: jsonBytes([self]) }])
    this.#context.log.error({ site: space }, 'a store has lost its majority, and continues from this copy')
    this.#startAlone(space)
    return true
  }

  /** Skips the wait after a start, because this edge has made no lease promise for a new store. */
  #startAlone(space: string): void {
    this.#close(space)
    if (!this.#isClosed)
      this.#copies.set(space, new StoreCopy(this.#context, space, this.#startedAt - leaseMs, true))
  }

  #copyOf(space: string): StoreCopy | undefined {
    const { logs } = this.#context
    if (this.#isClosed || logs.isSalvaging() || logs.of(space).state === undefined) return undefined
    return this.#copies.getOrInsertComputed(space, () => new StoreCopy(this.#context, space, this.#startedAt))
  }

  #close(space: string): void {
    this.#copies.get(space)?.close()
    this.#copies.delete(space)
  }
}
