// Compares the records of two replicas and exchanges the missing ones (anti-entropy, Demers 1987 §1.3).
//
// One slice of the partition is compared at a time. First a hash over it is sent, which is sufficient if both
// are equal; then the list of records, eight bytes of hash and the sequence each, from which both sides derive
// what is missing. A slice has at most a few hundred records, so a frame is bounded whatever the store holds.
// The comparison continues where it stopped. New replicas, which include all replicas after this peer's start,
// are compared completely without pauses, a few of them: this is how a partition of the network heals.
// Rejected: a hash tree over the whole store, which would have to be updated at every put and gives the same
// result.

import { createHash } from 'node:crypto'
import { concatBytes, equalBytes, toHex } from '../../../base/bytes.ts'
import { TokenBucket } from '../../../base/limits/token-bucket.ts'
import { sample } from '../../../base/random.ts'
import type { PeerId } from '../../peer-id.ts'
import { publicKeyOf } from '../../peer-id.ts'
import { recordBytes, type SignedRecord } from '../../records/record.ts'
import { boundAfter, covers, type GridKey, pathBitsMax } from '../path.ts'
import {
  type Items,
  itemBytes,
  itemsMax,
  recordsBytesMax,
  type Summary,
  type Trade,
} from '../queries/queries-wire.ts'
import { type QueryContext, type QueryEffect, send } from '../queries/query-context.ts'

type Slice = { readonly from: GridKey; readonly to: GridKey | '' }
type Comparison = {
  readonly id: number
  readonly peer: PeerId
  /** The comparison goes on to the end of the partition without pauses. */
  readonly isWhole: boolean
  slice: Slice
  isTrading: boolean
  /** Differences in the slice before the last trade. If the number does not fall, the comparison moves on. */
  differing: number
  endsAt: number
}

/** Comparisons per second with peers that are not known as replicas. A new replica may know this peer first. */
const newReplicasPerSecond = 4
const answerMs = 2000
const none = new Uint8Array(0)

export class Reconciliation {
  readonly #context: QueryContext
  readonly #onStored: (record: SignedRecord) => void
  #comparison: Comparison | undefined
  /** The next comparison starts at this key. */
  #cursor: GridKey = ''
  #path = ''
  #nextAt = 0
  /** Replicas at the last comparison. Any other replica is new. */
  #compared = new Set<PeerId>()
  #newReplicaBucket: TokenBucket | undefined
  /** Replicas that need a full comparison. */
  #newReplicas: PeerId[] = []

  constructor(context: QueryContext, onStored: (record: SignedRecord) => void) {
    this.#context = context
    this.#onStored = onStored
  }

  /** New replicas are compared immediately. */
  replicasChanged(now: number): void {
    this.#nextAt = Math.min(this.#nextAt, now)
  }

  wake(now: number): QueryEffect[] {
    const { random, tuning, view } = this.#context
    if (this.#comparison && this.#comparison.endsAt <= now) this.#comparison = undefined
    if (this.#comparison || now < this.#nextAt) return []
    const replicas = view.replicas().map(({ peer }) => peer)
    const { path } = view.self()
    if (path !== this.#path) this.#compared.clear()
    this.#path = path
    this.#newReplicas = this.#newReplicas.filter(peer => replicas.includes(peer))
    const unknown = replicas.filter(peer => !this.#compared.has(peer))
    for (const peer of sample(random, unknown, tuning.newReplicasMax - this.#newReplicas.length))
      this.#newReplicas.push(peer)
    this.#compared = new Set(replicas)
    const newReplica = this.#newReplicas.shift()
    const pauseMs = this.#newReplicas.length > 0 ? 0 : tuning.compareIntervalMs * (0.75 + random.next() / 2)
    this.#nextAt = now + pauseMs
    const peer = newReplica ?? sample(random, replicas, 1)[0]
    if (peer === undefined) return []
    const isWhole = newReplica !== undefined
    if (isWhole || !this.#cursor.startsWith(path)) this.#cursor = path
    const slice = this.#sliceAt(this.#cursor)
    this.#comparison = {
      id: this.#context.newId(),
      peer,
      isWhole,
      slice,
      isTrading: false,
      differing: Number.POSITIVE_INFINITY,
      endsAt: 0,
    }
    return this.#compare(this.#comparison, now)
  }

  wakeAt(): number {
    return this.#comparison ? this.#comparison.endsAt : this.#nextAt
  }

  onSummary({ from, hash, id, to }: Summary, sender: PeerId, now: number): QueryEffect[] {
    if (!this.#mayAsk(sender, now)) return []
    const mine = this.#records({ from, to }, now)
    const isSame = mine.to === to && equalBytes(hashOf(mine.items), hash)
    const items = isSame ? none : concatBytes(mine.items)
    return [send(sender, { kind: 'items', id, isSame, to: mine.to, items })]
  }

  onItems({ id, isSame, items, to }: Items, sender: PeerId, now: number): QueryEffect[] {
    const comparison = this.#comparison
    if (comparison?.id !== id || comparison.peer !== sender || comparison.isTrading) return []
    if (isSame) return this.#continue(comparison, comparison.slice.to, now)
    const { from } = comparison.slice
    comparison.slice = { from, to: isWithin(to, comparison.slice.to) ? to : comparison.slice.to }
    const mine = this.#records(comparison.slice, now)
    comparison.slice = { from, to: mine.to }
    const { lacking, wantedIds } = difference(mine.records, items)
    const differing = lacking.length + wantedIds.length
    if (differing === 0 || differing >= comparison.differing) return this.#continue(comparison, mine.to, now)
    comparison.differing = differing
    comparison.isTrading = true
    comparison.endsAt = now + answerMs
    return [
      send(sender, {
        kind: 'trade',
        id,
        ...comparison.slice,
        isReply: false,
        wantedIds: concatBytes(wantedIds),
        records: cut(lacking),
      }),
    ]
  }

  onTrade({ from, id, isReply, records, to, wantedIds }: Trade, sender: PeerId, now: number): QueryEffect[] {
    for (const record of records) this.#put(record, now)
    const comparison = this.#comparison
    if (isReply) {
      if (comparison?.id !== id || comparison.peer !== sender || !comparison.isTrading) return []
      comparison.isTrading = false
      // Repeated until the hashes agree, because one frame may not hold all records.
      return this.#compare(comparison, now)
    }
    if (!this.#mayAsk(sender, now)) return []
    const requested = new Set<string>()
    for (let at = 0; at < wantedIds.length; at += 8) requested.add(toHex(wantedIds.subarray(at, at + 8)))
    const wanted = this.#records({ from, to }, now).records.filter(record =>
      requested.has(toHex(itemOf(record).subarray(0, 8))),
    )
    return [
      send(sender, { kind: 'trade', id, from, to, isReply: true, wantedIds: none, records: cut(wanted) }),
    ]
  }

  #compare(comparison: Comparison, now: number): QueryEffect[] {
    const { items, to } = this.#records(comparison.slice, now)
    comparison.slice = { from: comparison.slice.from, to }
    comparison.endsAt = now + answerMs
    return [
      send(comparison.peer, { kind: 'summary', id: comparison.id, ...comparison.slice, hash: hashOf(items) }),
    ]
  }

  #continue(comparison: Comparison, at: GridKey | '', now: number): QueryEffect[] {
    const { path } = this.#context.view.self()
    const isAtEnd = at === '' || !at.startsWith(path)
    this.#cursor = isAtEnd ? path : at
    if (isAtEnd || !comparison.isWhole) {
      this.#comparison = undefined
      return this.#nextAt <= now ? this.wake(now) : []
    }
    comparison.slice = this.#sliceAt(at)
    comparison.differing = Number.POSITIVE_INFINITY
    return this.#compare(comparison, now)
  }

  #mayAsk(sender: PeerId, now: number): boolean {
    if (this.#context.view.replicas().some(({ peer }) => peer === sender)) return true
    this.#newReplicaBucket ??= new TokenBucket(newReplicasPerSecond, now)
    return this.#newReplicaBucket.take(now)
  }

  #put(record: SignedRecord, now: number): void {
    const { gridKeyOf, partition, view } = this.#context
    if (covers(view.self().path, gridKeyOf(record.key)) && partition.put(record, now) === 'stored')
      this.#onStored(record)
  }

  /** Returns the slice from `at` to the end of the largest subtree around it that does not have too many records. */
  #sliceAt(at: GridKey): Slice {
    const { partition, tuning, view } = this.#context
    const padded = at.padEnd(pathBitsMax, '0')
    let bits = view.self().path.length
    while (bits < pathBitsMax && partition.count(padded.slice(0, bits)) > tuning.sliceRecordsMax) bits++
    return { from: at, to: boundAfter(padded.slice(0, bits)) ?? '' }
  }

  /** Returns as many of this peer's records of a slice as fit into one list, and where they end. */
  #records(
    { from, to }: Slice,
    now: number,
  ): { records: SignedRecord[]; items: Uint8Array[]; to: GridKey | '' } {
    const { gridKeyOf, partition } = this.#context
    const all = partition.range(from, to === '' ? undefined : to, itemsMax + 1, now)
    const end = all.length > itemsMax ? gridKeyOf(all.at(-1)!.key) : to
    const records = all.length > itemsMax ? all.filter(({ key }) => gridKeyOf(key) < end) : all
    return { records, items: records.map(itemOf).sort(Buffer.compare), to: end }
  }
}

/** Whether `a` ends before `b`; empty means the end of the key space. */
function isWithin(a: GridKey | '', b: GridKey | ''): boolean {
  return a !== '' && (b === '' || a < b)
}

/** Records are immutable and compared many times. */
const known = new WeakMap<SignedRecord, Uint8Array>()

/** Eight bytes of a hash of key and publisher, six of the sequence. */
function itemOf(record: SignedRecord): Uint8Array {
  const item = known.get(record) ?? new Uint8Array(itemBytes)
  if (known.has(record)) return item
  const digest = createHash('sha256')
    .update(record.key)
    .update('\0')
    .update(publicKeyOf(record.publisher))
    .digest()
  item.set(digest.subarray(0, 8))
  Buffer.from(item.buffer).writeUIntBE(record.sequence, 8, 6)
  known.set(record, item)
  return item
}

function hashOf(items: readonly Uint8Array[]): Uint8Array {
  return createHash('sha256').update(concatBytes(items)).digest().subarray(0, 8)
}

/** The records that the other peer lacks, and the ids of those that this peer lacks. */
function difference(
  mine: readonly SignedRecord[],
  theirs: Uint8Array,
): { lacking: SignedRecord[]; wantedIds: Uint8Array[] } {
  const sequences = new Map<string, number>()
  for (let at = 0; at < theirs.length; at += itemBytes)
    sequences.set(
      toHex(theirs.subarray(at, at + 8)),
      Buffer.from(theirs.subarray(at + 8, at + 14)).readUIntBE(0, 6),
    )
  const lacking: SignedRecord[] = []
  for (const record of mine) {
    const name = toHex(itemOf(record).subarray(0, 8))
    const sequence = sequences.get(name) ?? -1
    if (sequence < record.sequence) lacking.push(record)
    if (sequence <= record.sequence) sequences.delete(name)
  }
  return { lacking, wantedIds: [...sequences.keys()].map(name => Buffer.from(name, 'hex')) }
}

/** Returns as many records as fit into one frame. */
function cut(records: readonly SignedRecord[]): SignedRecord[] {
  let room = recordsBytesMax - wantedIdsBytes
  return records.filter(record => (room -= recordBytes(record)) >= 0)
}

/** Leaves room for a full list of ids beside the records: 56 + 16 KiB would exceed the frame. */
const wantedIdsBytes = 16 * 1024
