// The state of one edge's copy of the built-in chain: its blocks, which of them are confirmed, and whom it follows.
//
// A block of the sequencer is confirmed when a witness has it. The witnesses are the other edges that are registered
// both at the last confirmed block and at the newest one; without any, the sequencer's own copy is enough. An edge that
// has promised a later term is no witness for an earlier one. So an edge that holds the promises of all edges but the
// sequencer, and has their blocks, has every confirmed block, and the old sequencer can confirm no more.

import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { withoutFault } from '../../../base/fault.ts'
import { delay, realClock } from '../../../base/io/clock.ts'
import type { Log } from '../../../base/io/log.ts'
import type { RpcRefusal } from '../../io/rpc-endpoint.ts'
import {
  type ChainEdge,
  type ChainPeer,
  compareTerms,
  type SealedBlock,
  type Term,
  type Tip,
} from '../blocks.ts'
import { distinctPeers } from '../edge-urls.ts'
import type { LedgerCalls } from './ledger.ts'
import { readRole, type SavedRole, writeRole } from './role-file.ts'

export interface CopyOptions {
  readonly ledger: LedgerCalls
  readonly roleFile: string
  /** This is the peer key of this edge. */
  readonly self: string
  /** An edge without blocks fetches them from these. */
  readonly bootstrap: readonly ChainPeer[]
  readonly log: Pick<Log, 'info' | 'warn' | 'error'>
  /** It is called when readers see other blocks. */
  readonly onBlocks: () => void
}

const noTip: Tip = { number: -1, hash: `0x${'00'.repeat(32)}`, terms: [], edges: [] }
const noTerm: Term = { number: 0, sequencer: noTip.hash }

export class ChainCopy {
  readonly #options: CopyOptions
  readonly #mutex = createKeyedMutex()
  readonly #waiting = new Set<() => void>()
  #role: SavedRole
  #tip: Tip
  #confirmed: Pick<Tip, 'number' | 'edges'>

  private constructor(options: CopyOptions, role: SavedRole, tip: Tip) {
    this.#options = options
    this.#role = role
    this.#tip = tip
    this.#confirmed = tip
  }

  /** Throws the Faults of the ledger and of the role's file. */
  static async open(options: CopyOptions): Promise<ChainCopy> {
    const { ledger, roleFile } = options
    const [role, tip = noTip] = [await readRole(roleFile), await ledger.tip()]
    const copy = new ChainCopy(options, role, tip)
    const { confirmed = tip.number } = role
    if (copy.term.sequencer === options.self && confirmed < tip.number) {
      copy.#confirmed = { number: confirmed, edges: await ledger.edgesAt(confirmed) }
      await copy.#confirm(confirmed)
    }
    return copy
  }

  get tip(): Tip {
    return this.#tip
  }

  /** Readers see the chain up to this block. */
  get confirmed(): Pick<Tip, 'number' | 'edges'> {
    return this.#confirmed
  }

  /** This is the term of the newest block. */
  get term(): Term {
    const { number, sequencer } = this.#tip.terms.at(-1) ?? noTerm
    return { number, sequencer }
  }

  /** It is later than `term` while a take-over is under way. */
  get promise(): Term {
    const { promise = noTerm } = this.#role
    return compareTerms(promise, this.term) > 0 ? promise : this.term
  }

  get isTakenOver(): boolean {
    return compareTerms(this.promise, this.term) > 0
  }

  get isSequencer(): boolean {
    return this.term.sequencer === this.#options.self && !this.isTakenOver
  }

  /** Returns the other edges. A removal that is not confirmed does not count yet. */
  peers(): ChainPeer[] {
    const { bootstrap, self } = this.#options
    const registered = [...this.#tip.edges, ...this.#confirmed.edges]
    // An edge that reads the chain from its start knows only edges that may be gone.
    const isLevel =
      registered.some(({ peerKey }) => peerKey === self) && this.#tip.number >= this.#role.height
    const all = isLevel ? registered : [...this.#role.peers, ...bootstrap, ...registered]
    return distinctPeers(all).filter(({ peerKey }) => peerKey !== self)
  }

  isEdge(key: string): boolean {
    return this.#confirmed.edges.some(({ peerKey }) => peerKey === key)
  }

  /** Returns the edges that can confirm a block after which these edges are registered. */
  witnesses(after: readonly ChainEdge[] = this.#tip.edges): ChainEdge[] {
    return after.filter(({ peerKey }) => peerKey !== this.#options.self && this.isEdge(peerKey))
  }

  /** Returns whether the condition came true in time. It is checked again after each `notify`. */
  async until(condition: () => boolean, withinMs: number, signal: AbortSignal): Promise<boolean> {
    const endsAt = realClock.now() + withinMs
    while (!condition()) {
      if (signal.aborted || realClock.now() >= endsAt) return false
      const woken = new AbortController()
      const wake = (): void => woken.abort()
      this.#waiting.add(wake)
      signal.addEventListener('abort', wake)
      await delay(Math.max(0, endsAt - realClock.now()), woken.signal)
      signal.removeEventListener('abort', wake)
      this.#waiting.delete(wake)
    }
    return true
  }

  notify(): void {
    for (const wake of this.#waiting) wake()
  }

  /** The promise is on the disk when this resolves. An earlier term than the present promise changes nothing. */
  promiseTo(term: Term): Promise<void> {
    return this.#exclusively(async () => {
      if (compareTerms(term, this.promise) > 0) await this.#save({ promise: term })
    })
  }

  /** Adds the blocks of another edge. Throws the Faults of `Ledger.adopt`. */
  adopt(blocks: readonly SealedBlock[]): Promise<void> {
    return this.#exclusively(async () => {
      const { ledger, log, self, onBlocks } = this.#options
      const [before, confirmed] = [this.term, this.#confirmed]
      const { tip = noTip, discarded } = await ledger
        .adopt(
          blocks,
          confirmed.edges.map(({ peerKey }) => peerKey),
        )
        .catch(async error => {
          // The disk may have failed after the ledger removed blocks.
          const left = (await ledger.tip()) ?? noTip
          if (left.number < this.#tip.number) this.#tip = this.#confirmed = left
          throw error
        })
      if (tip.hash === this.#tip.hash) return
      this.#tip = this.#confirmed = tip
      if (discarded !== undefined && discarded.from <= confirmed.number && before.sequencer === self)
        log.error(discarded, 'an edge has taken over without confirmed changes: make them again')
      else if (discarded !== undefined) log.warn(discarded, 'an edge has taken over without the last changes')
      if (before.sequencer === self && this.term.sequencer !== self)
        log.info('another edge is the sequencer now: this one steps down')
      onBlocks()
      await this.#remember()
    })
  }

  /** Adds a block in the promised term, and returns its number. Returns undefined if that term is another edge's. */
  seal(transactions: readonly string[]): Promise<number | { readonly refusal: RpcRefusal } | undefined> {
    return this.#exclusively(async () => {
      const { ledger, self } = this.#options
      if (this.promise.sequencer !== self || (transactions.length > 0 && !this.isSequencer)) return undefined
      await this.#save({ confirmed: this.#confirmed.number })
      const sealed = await ledger.seal(this.promise, transactions)
      if ('refusal' in sealed) return sealed
      this.#tip = sealed
      await this.#confirm(this.#confirmed.number)
      return sealed.number
    })
  }

  /** Notes that an edge has the chain up to a block. Returns whether the edge is a witness on the same chain. */
  acknowledge(key: string, block: Pick<Tip, 'number' | 'hash'>, promise: Term): Promise<boolean> {
    return this.#exclusively(async () => {
      const isWitness = this.witnesses().some(({ peerKey }) => peerKey === key)
      if (!this.isSequencer || !isWitness || compareTerms(promise, this.term) > 0) return false
      if ((await this.#options.ledger.hashAt(block.number)) !== block.hash) return false
      await this.#confirm(block.number)
      return true
    })
  }

  /** Resolves when no change is under way. */
  settled(): Promise<void> {
    return this.#exclusively(async () => {})
  }

  async #confirm(witnessed: number): Promise<void> {
    const number = this.witnesses().length === 0 && this.isSequencer ? this.#tip.number : witnessed
    if (number <= this.#confirmed.number) return
    this.#confirmed = { number, edges: await this.#options.ledger.edgesAt(number) }
    this.#options.onBlocks()
    await this.#remember()
  }

  /** A failure only delays the next start: the edge then waits for a witness, or has fewer edges to ask. */
  async #remember(): Promise<void> {
    const confirmed = this.#confirmed.number < this.#tip.number ? this.#confirmed.number : undefined
    const peers = this.#tip.edges.map(({ peerKey, address, httpPort }) => ({ peerKey, address, httpPort }))
    const isNew =
      this.#tip.number >= this.#role.height && JSON.stringify(peers) !== JSON.stringify(this.#role.peers)
    await this.#save({ confirmed, ...(isNew && { peers, height: this.#tip.number }) }).catch(withoutFault)
  }

  async #save(changes: Partial<SavedRole>): Promise<void> {
    const role = { ...this.#role, ...changes }
    if (JSON.stringify(role) !== JSON.stringify(this.#role)) await writeRole(this.#options.roleFile, role)
    this.#role = role
  }

  #exclusively<T>(task: () => Promise<T>): Promise<T> {
    return this.#mutex('', task).finally(() => this.notify())
  }
}
