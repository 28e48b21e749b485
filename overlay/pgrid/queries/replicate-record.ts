// Distributes a new record to all replicas of a partition, each exactly once (P-Grid, Datta 2003, with fewer
// frames).
//
// The paper pushes to random replicas with a list of peers that were already informed. To reach 99 % of 1,000
// replicas with 30 % of them online, each online peer sends about 15 frames, because many are reached twice.
// Here each frame assigns a segment of the replicas, in an order that the record determines. The receiver
// splits the rest of its segment among a few replicas; a replica that is silent or already has the record is
// skipped. Every replica therefore receives about one frame, the segment replaces the list of informed peers,
// and a duplicate is the signal to stop. A liar that accepts a segment and drops it affects that segment until
// the next comparison (`reconcile.ts`), and each record uses a new order.

import type { PeerId } from '../../peer-id.ts'
import { publicKeyOf } from '../../peer-id.ts'
import type { SignedRecord } from '../../records/record.ts'
import { covers } from '../path.ts'
import type { Outcome, Update, UpdateAck } from './queries-wire.ts'
import { type QueryContext, type QueryEffect, send } from './query-context.ts'

const ranksEnd = 2 ** 32 - 1

type Distribution = {
  readonly record: SignedRecord
  readonly storedBy: PeerId[]
  segments: number
  /** Called once, when enough replicas have the record or no replica is left. */
  finish: ((storedBy: readonly PeerId[], now: number) => QueryEffect[]) | undefined
  readonly finishAt: number
}
type Segment = {
  readonly distribution: Distribution
  readonly left: { peer: PeerId; rank: number }[]
  readonly to: number
}
type Attempt = { readonly segment: Segment; readonly peer: PeerId; readonly nextRequestAt: number }

export class UpdateDistribution {
  readonly #context: QueryContext
  readonly #attempts = new Map<number, Attempt>()
  readonly #waiting = new Set<Distribution>()
  readonly #onStored: (record: SignedRecord) => void
  #nextAt = Number.POSITIVE_INFINITY

  /** `onStored` is called for each record that is new here. */
  constructor(context: QueryContext, onStored: (record: SignedRecord) => void) {
    this.#context = context
    this.#onStored = onStored
  }

  /**
   * Distributes a record that this peer just stored. `finish` receives the replicas that acknowledged it, at
   * `finishAt` at the latest.
   */
  begin(record: SignedRecord, finishAt: number, now: number, finish: Distribution['finish']): QueryEffect[] {
    this.#onStored(record)
    return this.#emit(record, 0, ranksEnd, finishAt, finish, now)
  }

  receive({ from, id, records, to }: Update, sender: PeerId, now: number): QueryEffect[] {
    const { gridKeyOf, partition, view } = this.#context
    const [record] = records
    // The record was rejected by validation.
    if (!record) return [send(sender, { kind: 'update-ack', id, outcome: 'refused' })]
    const isOurs = covers(view.self().path, gridKeyOf(record.key))
    const kept = isOurs ? partition.put(record, now) : 'refused'
    const outcome: Outcome = kept === 'stored' ? 'ok' : kept
    const ack = send(sender, { kind: 'update-ack', id, outcome })
    if (kept !== 'stored') return [ack]
    this.#onStored(record)
    return [ack, ...this.#emit(record, from, to, now, undefined, now, sender)]
  }

  onAck({ id, outcome }: UpdateAck, from: PeerId, now: number): QueryEffect[] {
    const attempt = this.#attempts.get(id)
    if (attempt?.peer !== from) return []
    this.#attempts.delete(id)
    const { segment } = attempt
    const { distribution } = segment
    if (outcome === 'ok' || outcome === 'known') distribution.storedBy.push(from)
    const isTaken = outcome === 'ok' || outcome === 'stale' // a newer record is distributed separately
    return [
      ...(isTaken ? this.#ended(segment, now) : this.#next(segment, now)),
      ...this.#finishIfDone(distribution, now),
    ]
  }

  wake(now: number): QueryEffect[] {
    if (now < this.#nextAt) return []
    const effects: QueryEffect[] = []
    for (const [id, { nextRequestAt, segment }] of this.#attempts)
      if (nextRequestAt <= now) {
        this.#attempts.delete(id)
        effects.push(...this.#next(segment, now))
      }
    for (const distribution of this.#waiting) effects.push(...this.#finishIfDone(distribution, now))
    this.#nextAt = Number.POSITIVE_INFINITY
    for (const { nextRequestAt } of this.#attempts.values()) this.#wakeBy(nextRequestAt)
    for (const { finishAt } of this.#waiting) this.#wakeBy(finishAt)
    return effects
  }

  wakeAt(): number {
    return this.#nextAt
  }

  #emit(
    record: SignedRecord,
    from: number,
    to: number,
    finishAt: number,
    finish: Distribution['finish'],
    now: number,
    sender?: PeerId,
  ): QueryEffect[] {
    const { tuning, view } = this.#context
    const targets = view
      .replicas()
      .map(({ peer }) => ({ peer, rank: rankOf(peer, record) }))
      .filter(({ peer, rank }) => rank >= from && rank < to && peer !== sender)
      .sort((a, b) => a.rank - b.rank)
    // Otherwise the periodic comparison distributes it.
    const isRoom = this.#attempts.size + tuning.fanOut <= tuning.openQueriesMax
    const count = isRoom ? Math.min(tuning.fanOut, targets.length) : 0
    const distribution: Distribution = { record, storedBy: [], segments: count, finish, finishAt }
    const effects: QueryEffect[] = []
    for (let i = 0; i < count; i++) {
      const end = Math.floor(((i + 1) * targets.length) / count)
      const left = targets.slice(Math.floor((i * targets.length) / count), end)
      effects.push(...this.#next({ distribution, left, to: targets[end]?.rank ?? to }, now))
    }
    if (finish) this.#waiting.add(distribution)
    this.#wakeBy(finishAt)
    return [...effects, ...this.#finishIfDone(distribution, now)]
  }

  #next(segment: Segment, now: number): QueryEffect[] {
    const { newId, answerMs, tuning } = this.#context
    const next = segment.left.shift()
    if (!next) return this.#ended(segment, now)
    const id = newId()
    const nextRequestAt = now + tuning.slackMs + 1.5 * Math.min(answerMs(next.peer), tuning.answerMsMax)
    this.#attempts.set(id, { segment, peer: next.peer, nextRequestAt })
    this.#wakeBy(nextRequestAt)
    const { record } = segment.distribution
    return [send(next.peer, { kind: 'update', id, from: next.rank + 1, to: segment.to, records: [record] })]
  }

  #ended({ distribution }: Segment, now: number): QueryEffect[] {
    distribution.segments--
    return this.#finishIfDone(distribution, now)
  }

  #finishIfDone(distribution: Distribution, now: number): QueryEffect[] {
    const { finish, finishAt, storedBy, segments } = distribution
    const isDone =
      storedBy.length + 1 >= this.#context.tuning.acknowledgementsWanted || segments === 0 || finishAt <= now
    if (!isDone || !finish) return []
    distribution.finish = undefined
    this.#waiting.delete(distribution)
    return finish(storedBy.slice(0, 7), now)
  }

  #wakeBy(at: number): void {
    this.#nextAt = Math.min(this.#nextAt, at)
  }
}

/** The rank of a peer in the distribution order of this record: 32 bits of its key, mixed with the sequence. */
function rankOf(peer: PeerId, { sequence }: SignedRecord): number {
  const key = publicKeyOf(peer)
  let rank =
    (key[28]! << 24) ^ (key[29]! << 16) ^ (key[30]! << 8) ^ key[31]! ^ Math.imul(sequence, 0x9e3779b1)
  // The finaliser of MurmurHash3: every input bit affects every output bit.
  rank = Math.imul(rank ^ (rank >>> 16), 0x85ebca6b)
  rank = Math.imul(rank ^ (rank >>> 13), 0xc2b2ae35)
  return Math.min((rank ^ (rank >>> 16)) >>> 0, ranksEnd - 1)
}
