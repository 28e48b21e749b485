// The state of one edge's copy of the built-in chain: its blocks, which of them are confirmed, and whom it follows.
//
// A block of the sequencer is confirmed when a witness has it. The witnesses are the other edges that are registered
// both at the last confirmed block and at the newest one; without any, the sequencer's own copy is enough. An edge that
// has promised a later term is no witness for an earlier one. So an edge that holds the promises of all edges but the
// sequencer, and has their blocks, has every confirmed block, and the old sequencer can confirm no more.

import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { delay, realClock } from '../../../base/io/clock.ts'
import type { Log } from '../../../base/io/log.ts'
import type { RpcRefusal } from '../../io/rpc-endpoint.ts'
import {
  type ChainEdge,
  type ChainPeer,
  compareTerms,
  noHash,
  type SealedBlock,
  type Term,
  type Tip,
} from '../blocks.ts'
import { distinctPeers } from '../edge-urls.ts'
import type { Adoption, LedgerCalls } from './ledger.ts'
import { readRole, type SavedRole, writeRole } from './role-file.ts'

export interface CopyOptions {
  readonly ledger: LedgerCalls
  readonly roleFile: string
  /** Peer key of this edge. */
  readonly self: string
  /** Peers from which an edge without blocks fetches them. */
  readonly bootstrap: readonly ChainPeer[]
  readonly log: Pick<Log, 'info' | 'warn' | 'error'>
  /** Called when the blocks visible to readers change. */
  readonly onBlocks: () => void
}

const noTip: Tip = { number: -1, hash: noHash, terms: [], edges: [] }
const noTerm: Term = { number: 0, sequencer: noHash }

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
    await copy.#save({ lastBlock: copy.#lastBlock }).catch(withoutFault)
    return copy
  }

  get tip(): Tip {
    return this.#tip
  }

  /** Newest block visible to readers. */
  get confirmed(): Pick<Tip, 'number' | 'edges'> {
    return this.#confirmed
  }

  /** Term of the newest block. */
  get term(): Term {
    const { number, sequencer } = this.#tip.terms.at(-1) ?? noTerm
    return { number, sequencer }
  }

  /** Later than `term` during a failover. */
  get promise(): Term {
    const { promise = noTerm } = this.#role
    return compareTerms(promise, this.term) > 0 ? promise : this.term
  }

  get #lastBlock(): number | undefined {
    return this.isSequencer && this.#tip.edges.length === 1 ? this.#confirmed.number : undefined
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

  addressOf(key: string): string {
    return this.#tip.edges.find(({ peerKey }) => peerKey === key)?.address ?? 'another edge'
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
      // Without a reason, each abort would make an error with a stack trace.
      const wake = (): void => woken.abort('woken')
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

  /** Resolves once the promise is on disk. Ignores a term earlier than the current promise. */
  promiseTo(term: Term): Promise<void> {
    return this.#exclusively(async () => {
      if (compareTerms(term, this.promise) > 0) await this.#save({ promise: term })
    })
  }

  /**
   * Adds the blocks of another edge. They replace no change that this edge may have confirmed. Throws the Faults of
   * `Ledger.adopt`.
   */
  adopt(blocks: readonly SealedBlock[], mayConfirm: boolean): Promise<void> {
    return this.#exclusively(async () => {
      const { number, edges } = this.#confirmed
      const { unconfirmedFrom = number + 1 } = this.#role
      if (!mayConfirm || this.isTakenOver) await this.#save({ unconfirmedFrom })
      const trusted = edges.map(({ peerKey }) => peerKey)
      await this.#store(this.#options.ledger.adopt(blocks, trusted, Math.min(number, unconfirmedFrom - 1)))
    })
  }

  /** Notes that this edge confirms all its blocks from now on, if it may. */
  async vouch(mayConfirm: () => boolean): Promise<void> {
    if (this.#role.unconfirmedFrom === undefined) return
    await this.#exclusively(async () => {
      if (mayConfirm() && !this.isTakenOver) await this.#save({ unconfirmedFrom: undefined })
    })
  }

  /** Replaces even confirmed blocks, if the newest one has this hash. Returns the file that keeps them. */
  replace(blocks: readonly SealedBlock[], hash: string): Promise<string> {
    return this.#exclusively(async () => {
      if (hash !== this.#tip.hash)
        throw new Fault('state/locked', 'the chain of this edge has changed meanwhile', {
          meaning: 'Nothing was discarded.',
          hint: 'Run the command again.',
        })
      return (await this.#store(this.#options.ledger.replace(blocks)))!.file
    })
  }

  /** Adds a block in the promised term, and returns its number. Returns undefined if that term is another edge's. */
  seal(transactions: readonly string[]): Promise<number | { readonly refusal: RpcRefusal } | undefined> {
    return this.#exclusively(async () => {
      const { ledger, self } = this.#options
      if (this.promise.sequencer !== self || (transactions.length > 0 && !this.isSequencer)) return undefined
      await this.#save({ confirmed: this.#confirmed.number, unconfirmedFrom: undefined })
      const sealed = await ledger.seal(this.promise, transactions)
      if ('refusal' in sealed) return sealed
      this.#tip = sealed
      await this.#confirm(this.#confirmed.number)
      return sealed.number
    })
  }

  /** Writes the role's file again, as each `seal` does first. Throws Faults store/full and state/unwritten. */
  rewriteRole(): Promise<void> {
    return this.#exclusively(() => writeRole(this.#options.roleFile, this.#role))
  }

  /** As `Ledger.rebuildFile`. */
  rebuildFile(): Promise<void> {
    return this.#exclusively(() => this.#options.ledger.rebuildFile())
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

  async #store(adoption: Promise<Adoption>): Promise<Adoption['discarded']> {
    const { ledger, log, self, onBlocks } = this.#options
    const before = this.term
    const { tip = noTip, discarded } = await adoption.catch(async error => {
      // The disk may have failed after the ledger removed blocks.
      const left = (await ledger.tip()) ?? noTip
      if (left.number < this.#tip.number) this.#tip = this.#confirmed = left
      throw error
    })
    if (tip.hash === this.#tip.hash) return undefined
    this.#tip = this.#confirmed = tip
    if (discarded !== undefined) log.warn(discarded, 'the chain of the network has replaced the last blocks')
    if (before.sequencer === self && this.term.sequencer !== self)
      log.info('another edge is the sequencer now: this one steps down')
    onBlocks()
    await this.#remember()
    return discarded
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
    const changes = {
      confirmed,
      lastBlock: this.#lastBlock,
      ...(isNew && { peers, height: this.#tip.number }),
    }
    await this.#save(changes).catch(withoutFault)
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
