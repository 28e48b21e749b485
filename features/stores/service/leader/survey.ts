// Asks the edges of a site what they know of its store, and follows their pointers to its members.

import { within } from '../../../../base/concurrency/within.ts'
import { withoutFault } from '../../../../base/fault.ts'
import { type MissingEngine, missingEngine } from '../../../../services/key-value/missing-engine.ts'
import { compareIds, isNewer, type Pointer } from '../../../../services/key-value/store-log.ts'
import { isAtLeast } from '../../../../services/lease.ts'
import { homeOf, homesIn } from './home-edge.ts'
import { type StoreContext, witnessesMax } from './store-context.ts'
import type { StoreReply } from './store-messages.ts'

export interface Location {
  readonly peer: string
  readonly epoch: number
}

const surveyMs = 2000
const askedMax = 200

export class Survey {
  readonly replies = new Map<string, StoreReply>()
  /** Holds the pointers of all replies, and that of this edge. */
  readonly pointers: Pointer[] = []
  leader: Location | undefined
  readonly #context: StoreContext

  private constructor(context: StoreContext) {
    this.#context = context
  }

  /**
   * Ends as soon as a leader answers. Members that are asked stand for election if there is none. With `isEnough`, they
   * only answer, and the survey ends when it returns true.
   */
  static async take(
    context: StoreContext,
    space: string,
    first: Iterable<string>,
    isEnough?: (survey: Survey) => boolean,
  ): Promise<Survey> {
    const survey = new Survey(context)
    const asked = new Set<string>()
    const found = Promise.withResolvers<void>()
    let isOver = false
    const follow = (pointer: Pointer | undefined): Promise<unknown> | undefined =>
      pointer && survey.pointers.push(pointer) ? Promise.all(pointer.members.map(visit)) : undefined
    const visit = async (peer: string): Promise<void> => {
      if (asked.has(peer) || asked.size >= askedMax) return
      asked.add(peer)
      const reply = await context.ask(peer, space, { kind: 'find', wakes: !isEnough }).catch(withoutFault)
      if (reply === undefined || isOver) return
      survey.replies.set(peer, reply)
      const more = [follow(reply.pointer), follow(reply.copy?.pointer)]
      const isReplaced = survey.pointers.some(
        ({ id, index }) => index > 0 && reply.copy !== undefined && compareIds(id, reply.copy.pointer.id) > 0,
      )
      if (reply.leads !== undefined && !isReplaced && context.edgesOf(space).admitted.includes(peer)) {
        survey.leader = { peer, epoch: reply.leads }
      }
      if (isEnough?.(survey) ?? survey.leader !== undefined) found.resolve()
      await Promise.all(more)
    }
    const all = Promise.all([follow(context.logs.of(space).pointer), ...[...first].map(visit)])
    await within(context.clock, surveyMs, Promise.race([all, found.promise]))
    isOver = true
    return survey
  }

  /** Returns the edges that any pointer names. */
  get named(): Set<string> {
    return new Set(this.pointers.flatMap(({ members }) => members))
  }

  /** Returns the newest pointer that a leader has announced. The members in a log may not be committed. */
  get announced(): Pointer | undefined {
    return newestOf([...this.replies.values()].flatMap(({ pointer }) => pointer ?? []))
  }

  get newest(): Pointer | undefined {
    return newestOf(this.pointers)
  }

  /** Returns the home for a new store: that of the site, or else the first edge that wanted to create it. */
  newHome(space: string): string {
    const { self, edgesOf } = this.#context
    const told = [...this.replies.values()].map(({ home }) => home)
    const homes = [homeOf(this.#context, space), ...told, ...homesIn(this.pointers)]
    return homes.find(peer => peer !== undefined && edgesOf(space).admitted.includes(peer)) ?? self
  }

  /** Whether the site certainly has no store: no edge has a copy, and every pointer leads nowhere. */
  get isEmpty(): boolean {
    const isUnused = [...this.replies.values()].every(
      ({ copy, isFounding, hasLostCopy }) => !copy?.isComplete && !isFounding && !hasLostCopy,
    )
    return isUnused && [...this.named].every(peer => this.#isAccountedFor(peer))
  }

  /** Whether a majority of the members has lost its copies or has left the registry, and so will never vote. */
  get isBeyondRepair(): boolean {
    const members = this.newest?.members ?? []
    const voters = members.filter(peer => this.replies.get(peer)?.copy?.isVoter)
    return members.every(peer => this.#isAccountedFor(peer)) && 2 * voters.length <= members.length
  }

  /** Returns the edge with the newest complete copy. */
  get bestCopy(): { readonly peer: string; readonly copy: NonNullable<StoreReply['copy']> } | undefined {
    const copies = [...this.replies].flatMap(([peer, { copy }]) => (copy?.isComplete ? { peer, copy } : []))
    return copies.sort(
      ({ peer: one, copy: a }, { peer: other, copy: b }) =>
        compareIds(b.pointer.id, a.pointer.id) ||
        Number(isAtLeast(b.position, a.position)) - Number(isAtLeast(a.position, b.position)) ||
        (one < other ? -1 : 1),
    )[0]
  }

  /** Whether most members have answered, or most witnesses if there is no store yet. */
  hasMajority(admitted: readonly string[]): boolean {
    const voters = this.newest?.members ?? admitted.slice(0, witnessesMax)
    return 2 * voters.filter(peer => this.replies.has(peer)).length > voters.length
  }

  /** Returns the silent edges that restarted ones must hear from. */
  get awaited(): string[] {
    const all = [...this.replies.values()].flatMap(({ waitsFor }) => waitsFor ?? [])
    return [...new Set(all)].filter(peer => !this.#isAccountedFor(peer))
  }

  /** Whether the silent witnesses could have created a store with one that was rolled back since. */
  mayHideStore(witnesses: readonly string[]): boolean {
    const silent = witnesses.filter(peer => !this.replies.has(peer))
    return this.awaited.length > 0 && 2 * (silent.length + 1) > witnesses.length
  }

  /** Names the edges that have lost their copy to damage, if no edge that answers has another. */
  get damagedEdges(): string | undefined {
    const damaged = [...this.replies].flatMap(([peer, { hasLostCopy }]) => (hasLostCopy ? peer : []))
    return damaged.length === 0 || this.bestCopy ? undefined : damaged.map(this.#context.nameOf).join(' and ')
  }

  /** Names the edges whose disk has refused the store, if there are any. */
  get writeFailures(): string | undefined {
    const failures = [...this.replies]
      .filter(([, { isFull, diskError, copy }]) => isFull || (diskError && (copy || !this.newest)))
      .map(
        ([peer, { diskError = 'its disk refuses the write, or functions.diskBytesMax is reached' }]) =>
          `${this.#context.nameOf(peer)} cannot write the store: ${diskError}`,
      )
    return failures.join('; ') || undefined
  }

  /** Names the members whose disks refuse writes, if the others that answer are no majority. */
  get blockingDisks(): string | undefined {
    const { hasFullDisk, nameOf } = this.#context
    const members = this.newest?.members ?? []
    const answering = members.filter(peer => this.replies.has(peer))
    const refusing = answering.filter(peer => {
      const { diskError, isFull } = this.replies.get(peer)!
      // After a repair, `isFull` lasts until the next write.
      return diskError !== undefined || (isFull && hasFullDisk(peer))
    })
    if (2 * (answering.length - refusing.length) > members.length) return undefined
    return refusing.map(nameOf).join(' and ') || undefined
  }

  /** Names the missing engine, if every member that could win an election now lacks it. */
  get missingEngine(): MissingEngine | undefined {
    const members = this.newest?.members ?? []
    const voters = members.flatMap(peer => {
      const { copy, engine } = this.replies.get(peer) ?? {}
      return copy?.isVoter ? { peer, engine, ...copy } : []
    })
    if (voters.some(({ holdsLease }) => holdsLease)) return undefined
    // Nobody votes for a shorter log, so a member with an engine is of no use while it is behind.
    const candidates = voters.filter(
      one => 2 * voters.filter(other => isAtLeast(one.position, other.position)).length > members.length,
    )
    const formats = voters.flatMap(({ format }) => format ?? [])
    const needs = candidates.map(({ peer, engine, format = formats[0] }) =>
      engine === undefined || format === undefined
        ? undefined
        : missingEngine(format, engine, this.#context.nameOf(peer)),
    )
    return needs.includes(undefined) ? undefined : needs[0]
  }

  /** Says what keeps the store from getting a leader, if only people can change that. */
  obstacle(space: string): string | undefined {
    const { nameOf, stores } = this.#context
    if ([...this.replies.values()].some(({ copy }) => copy?.holdsLease)) return undefined
    const awaited = this.awaited.map(nameOf).join(' and ')
    if (awaited !== '' && (this.newest !== undefined || this.mayHideStore(this.#witnessesOf(space))))
      return (
        `an edge of the store has restarted, and needs the answer of ${awaited} to know that its data is current: ` +
        'start that edge, or remove it from the network'
      )
    const edges = (this.newest?.members ?? this.#witnessesOf(space)).filter(peer => this.replies.has(peer))
    const unwilling = edges.filter(peer => !stores(peer, space))
    const isRefusedByAll = edges.length > 0 && unwilling.length === edges.length
    const refusal = `the disk is full at ${unwilling.map(nameOf).join(' and ')}, or its operator denies the site`
    return this.writeFailures ?? (isRefusedByAll ? refusal : undefined)
  }

  #witnessesOf(space: string): string[] {
    return this.#context.edgesOf(space).admitted.slice(0, witnessesMax)
  }

  #isAccountedFor(peer: string): boolean {
    return this.replies.has(peer) || !this.#context.isRegistered(peer)
  }
}

function newestOf(pointers: readonly Pointer[]): Pointer | undefined {
  return pointers.reduce<Pointer | undefined>(
    (newest, one) => (isNewer(one, newest) ? one : newest),
    undefined,
  )
}
