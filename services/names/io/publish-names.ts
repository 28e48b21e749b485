// Keeps a current record of every registered name in the P-Grid.
//
// Three edges look after each name, one after the other by rendezvous hashing. Each reads the stored record first, so
// the network usually pays for one proof, and an edge without a working endpoint only causes a delay.

import { setImmediate } from 'node:timers/promises'
import { backoffDelayMs } from '../../../base/backoff.ts'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import type { Log } from '../../../base/io/log.ts'
import type { Registry } from '../../../registry-contract/names/registry.ts'
import type { BlockRef } from '../../../registry-contract/names/undo-log.ts'
import type { ProvenName } from '../../../registry-contract/proofs/name-proof.ts'
import { recordDigest } from './name-digests.ts'

export type Finality = 'final' | 'latest'

export interface EncodedProof {
  readonly record: ProvenName
  readonly value: Uint8Array
}

export interface StoredProof extends EncodedProof {
  readonly expiresAt: number
}

export interface PublisherOptions {
  readonly registry: Pick<Registry, 'lookup' | 'names' | 'head'>
  /** Returns the position of this edge among those that look after the name, or -1. */
  readonly rankOf: (label: string) => number
  readonly read: (label: string, finality: Finality) => Promise<readonly StoredProof[]>
  /** Resolves to whether a replica has stored the record. */
  readonly write: (label: string, finality: Finality, value: Uint8Array, lifeMs: number) => Promise<boolean>
  /** Proves names at one block, in their order. Faults of the chain and of proofs. */
  readonly prove: (labels: readonly string[], finality: Finality) => Promise<EncodedProof[]>
  readonly isOnChain: (block: BlockRef, finality: Finality) => Promise<boolean>
  /** Expected time until a block is final; 0 if every block is. */
  readonly finalityMs: number
  readonly now: () => number
  readonly date: () => number
  readonly log: Log
  /** Called when a change is queued. */
  readonly onChange?: () => void
}

interface Task {
  dueAt: number
  failures: number
  readonly rank: number
}

const hourMs = 3_600_000
export const publishersPerName = 3
export const sweepMs = 6 * hourMs
const renewMs = 24 * hourMs
const lifeMs = { final: 48 * hourMs, latest: hourMs }
/** Head start of each edge over the next one. */
const rankMs = { changes: 4000, renewals: 120_000 }
const retryMs = 2000
/** Names in one `eth_getProof`. */
const batchMax = 16
const tasksMax = 100_000

type Queue = keyof typeof rankMs

export class NamePublisher {
  readonly #options: PublisherOptions
  /** Separate queues, so that a change never waits for a thousand renewals. */
  readonly #queues = { changes: new Map<string, Task>(), renewals: new Map<string, Task>() }

  constructor(options: PublisherOptions) {
    this.#options = options
  }

  get hasChanges(): boolean {
    return this.#queues.changes.size > 0
  }

  changed(labels: readonly string[]): void {
    for (const label of labels.slice(0, tasksMax)) this.#add('changes', label, this.#options.rankOf(label))
  }

  /** Checks the record of a name that somebody needs, after the edges that look after it. */
  requested(label: string): void {
    if (!this.#queues.changes.has(label)) this.#add('changes', label, publishersPerName - 1)
  }

  /** Queues a check of every name that this edge looks after. */
  async sweep(): Promise<void> {
    const { registry, rankOf, date } = this.#options
    let count = 0
    for (const { label, expiresAt } of registry.names()) {
      if (expiresAt > date()) this.#add('renewals', label, rankOf(label))
      if (++count % batchMax === 0) await setImmediate()
    }
  }

  /** Handles one batch of due names. */
  async work(queue: Queue): Promise<void> {
    const { now, log, finalityMs } = this.#options
    const tasks = this.#queues[queue]
    const at = now()
    const batch = new Map<string, Task>()
    for (const [label, task] of tasks) if (task.dueAt <= at && batch.set(label, task).size === batchMax) break
    if (batch.size === 0) return
    try {
      const waiting = await this.#publish(batch, queue)
      for (const [label, task] of batch) {
        // A name that has changed meanwhile has another task.
        if (tasks.get(label) !== task) continue
        tasks.delete(label)
        const dueAt = now() + finalityMs / 2 + task.rank * rankMs.changes
        if (waiting.has(label)) this.#queues.renewals.set(label, { ...task, dueAt, failures: 0 })
      }
    } catch (error) {
      for (const task of batch.values())
        task.dueAt = now() + backoffDelayMs(retryMs, task.failures++, sweepMs)
      if (!isFault(error)) throw error
      // A replica looks for new blocks once in a slot of 12 s, which can outlast the first three attempts.
      const level = [...batch.values()].some(({ failures }) => failures > 3) ? 'warn' : 'debug'
      log[level]({ labels: [...batch.keys()], what: error.message }, 'publishing the proofs of names failed')
    }
  }

  #add(queue: Queue, label: string, rank: number): void {
    const tasks = this.#queues[queue]
    if (rank < 0 || tasks.size >= tasksMax) return
    const dueAt = Math.min(this.#options.now() + rank * rankMs[queue], tasks.get(label)?.dueAt ?? Infinity)
    tasks.set(label, { dueAt, rank, failures: 0 })
    if (queue === 'changes') this.#options.onChange?.()
  }

  /** Returns the names whose proof waits for its block to become final. */
  async #publish(batch: ReadonlyMap<string, Task>, queue: Queue): Promise<Set<string>> {
    const { prove, finalityMs } = this.#options
    const waiting = new Set<string>()
    const missing = new Set<string>()
    for (const [label, { rank }] of batch) {
      const state = await this.#inspect(label, rank, queue)
      if (state === 'waiting') waiting.add(label)
      if (state === 'missing') missing.add(label)
    }
    const publishAt = async (finality: Finality): Promise<void> => {
      const labels = [...missing]
      for (const [i, { record, value }] of labels.length > 0
        ? (await prove(labels, finality)).entries()
        : []) {
        const label = labels[i]!
        if (!this.#isCurrent(label, record)) continue
        await this.#write(label, finality, value)
        missing.delete(label)
        if (finality === 'latest') waiting.add(label)
      }
    }
    // Many nodes prove only their newest blocks (reth by default only the last one).
    if (queue === 'renewals' && finalityMs > 0) await publishAt('final').catch(withoutFault)
    await publishAt(finalityMs > 0 ? 'latest' : 'final')
    if (missing.size > 0) throw new Fault('chain/unreachable', 'the endpoint proved an earlier version')
    return waiting
  }

  /** Also moves a proof whose block has become final to the final key. */
  async #inspect(label: string, rank: number, queue: Queue): Promise<'done' | 'waiting' | 'missing'> {
    const { registry, read, isOnChain, date, finalityMs } = this.#options
    if (registry.lookup(label, 0) === undefined) return 'done'
    const since = date() - renewMs - rank * sweepMs
    // Anybody can sign an old proof again, so a record's age is that of its block, unless that block is the newest.
    const isGood = ({ record }: StoredProof): boolean =>
      this.#isCurrent(label, record) &&
      (record.block.minedAt > since || record.block.number >= (registry.head()?.number ?? 0))
    if ((await read(label, 'final')).some(one => isGood(one) && one.expiresAt - lifeMs.final > since))
      return 'done'
    const latest = finalityMs > 0 ? (await read(label, 'latest')).find(isGood) : undefined
    if (latest === undefined) return 'missing'
    if (queue === 'renewals' && (await isOnChain(latest.record.block, 'final'))) {
      await this.#write(label, 'final', latest.value)
      return 'done'
    }
    if (!(await isOnChain(latest.record.block, 'latest'))) return 'missing'
    if (latest.expiresAt < date() + finalityMs) await this.#write(label, 'latest', latest.value)
    return 'waiting'
  }

  #isCurrent(label: string, record: ProvenName): boolean {
    const name = this.#options.registry.lookup(label, 0)
    const isAhead = record.block.number > (this.#options.registry.head()?.number ?? 0)
    return isAhead || (name !== undefined && recordDigest(name) === recordDigest(record))
  }

  async #write(label: string, finality: Finality, value: Uint8Array): Promise<void> {
    if (!(await this.#options.write(label, finality, value, lifeMs[finality])))
      throw new Fault('net/unreachable', `no replica has stored the record of ${label}`)
  }
}
