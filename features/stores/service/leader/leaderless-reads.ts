// Reads a store while too few of its members can write. A leader cannot be elected then, because a vote is a write.
//
// A copy answers if it has what every possible next leader has: all confirmed writes, and none that could be undone.

import { within } from '../../../../base/concurrency/within.ts'
import { withoutFault } from '../../../../base/fault.ts'
import { canRead, compareIds, contentOf } from '../../../../services/key-value/store-log.ts'
import { isDatabaseSpace } from '../../../../services/key-value/value-spaces.ts'
import type { Engine } from './engine.ts'
import { membersWanted, type StoreContext, witnessesMax } from './store-context.ts'
import type { KeyRequest, KeyResult } from './store-messages.ts'
import { Survey } from './survey.ts'

const flushMs = 1000
/** An engine ends after this time, and the next read starts another one. */
const lifeMs = 60_000

interface Loaded {
  /** Log position up to which the engine is loaded. */
  readonly position: string
  readonly engine: Promise<Engine | undefined>
}

export const isRead = (request: KeyRequest): boolean =>
  request.kind === 'get' || request.kind === 'list' || (request.kind === 'sql' && request.isRead)

export class LeaderlessReads {
  readonly #context: StoreContext
  readonly #loaded = new Map<string, Loaded>()

  constructor(context: StoreContext) {
    this.#context = context
  }

  /** Returns the members, with this edge first, if their disks prevent an election. */
  membersToAsk(space: string): string[] {
    const { self, logs, hasFullDisk, isClockRight } = this.#context
    const log = logs.of(space)
    const members = log.members?.list ?? log.pointer?.members ?? []
    const writers = members.filter(peer => !hasFullDisk(peer) && !(peer === self && log.isFull))
    if (2 * writers.length > members.length || !isClockRight()) return []
    return members.toSorted((a, b) => Number(b === self) - Number(a === self))
  }

  /** Returns undefined if this copy may not answer, or if its values cannot be loaded or have changed meanwhile. */
  async run(space: string, request: KeyRequest): Promise<KeyResult | undefined> {
    const position = this.#positionOf(space)
    if (!isRead(request) || !(await this.#mayAnswer(space))) return undefined
    if (this.#positionOf(space) !== position) return undefined
    if (this.#loaded.get(space)?.position !== position) this.#load(space, position)
    const engine = await this.#loaded.get(space)!.engine
    const result = await engine?.run(request).catch(withoutFault)
    return this.#positionOf(space) === position ? result : undefined
  }

  close(): void {
    for (const [space, loaded] of this.#loaded) this.#end(space, loaded)
  }

  async #mayAnswer(space: string): Promise<boolean> {
    const { self, logs, edgesOf } = this.#context
    const members = this.membersToAsk(space)
    if (!members.includes(self)) return false
    // A store with a free seat may have grown without this copy (prove-copy.ts).
    const witnesses = members.length < membersWanted ? edgesOf(space).admitted.slice(0, witnessesMax) : []
    const { replies, newest } = await Survey.take(
      this.#context,
      space,
      [...members, ...witnesses],
      () => false,
    )
    const { last, members: own } = logs.of(space)
    if (!witnesses.every(peer => replies.has(peer)) || `${newest?.members}` !== `${own?.list}`) return false
    const copies = members
      .flatMap(peer => replies.get(peer)?.copy ?? [])
      .filter(copy => copy.isComplete && !copy.holdsLease && compareIds(copy.pointer.id, newest!.id) === 0)
    if (copies.length < members.length || copies.some(({ position }) => position.epoch > last.epoch))
      return false
    const leads = copies.map(({ position }) => position.epoch - last.epoch || position.index - last.index)
    // The median log is the shortest that can win. A copy from a backup would falsify it, but not the longest.
    const isMedian = leads.sort((a, b) => a - b)[Math.floor(leads.length / 2)] === 0
    return isMedian && (leads.at(-1) === 0 || copies.every(({ isCurrent }) => isCurrent))
  }

  #load(space: string, position: string): void {
    const { logs, engines, clock } = this.#context
    const log = logs.of(space)
    const { format } = log.snapshot!
    const end = (): void => this.#end(space, loaded)
    const open = async (): Promise<Engine | undefined> => {
      // A power cut should not undo a value that was read. On a broken disk, it can only undo an unconfirmed one.
      await within(clock, flushMs, logs.flush().catch(withoutFault))
      if (!canRead(await engines.format(), format) || this.#positionOf(space) !== position) return undefined
      // Databases are too large for a copy in memory, and their engine reads the log itself.
      const content = isDatabaseSpace(space) ? contentOf(log) : [...contentOf(log)]
      return engines.open(format, { space, content, onChange() {}, onEnd: end })
    }
    const loaded: Loaded = { position, engine: open().catch(withoutFault) }
    this.#end(space, this.#loaded.get(space))
    this.#loaded.set(space, loaded)
    clock.after(lifeMs, end)
  }

  #end(space: string, loaded: Loaded | undefined): void {
    if (loaded === undefined || this.#loaded.get(space) !== loaded) return
    this.#loaded.delete(space)
    // The reader has reported a bug of the start.
    loaded.engine.then(
      engine => engine?.close(),
      () => {},
    )
  }

  #positionOf(space: string): string {
    const { state, last } = this.#context.logs.of(space)
    return JSON.stringify([state?.id, last])
  }
}
