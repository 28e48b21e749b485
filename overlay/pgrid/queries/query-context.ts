// Shared by all parts of the query state machine: position in the trie, stored records, randomness, and the options
// with the reason for each value.

import type { Random } from '../../../base/random.ts'
import type { Address } from '../../peer-address.ts'
import type { PeerId } from '../../peer-id.ts'
import type { SignedRecord } from '../../records/record.ts'
import type { Effect } from '../../state-machine.ts'
import type { GridKey } from '../path.ts'
import type { GridView, Partition } from '../view.ts'
import type { Outcome, QueryMessage } from './queries-wire.ts'
import type { RemoteQueryLimit } from './remote-query-limit.ts'

export type QueryTuning = {
  /** Timeout after which a look-up is `unreachable`. 3 s are ten round trips around the Earth. */
  lookupMs: number
  rangeMs: number
  /** Allowance for a busy event loop, added to 1.5 predicted round trips before another peer is asked. */
  slackMs: number
  /** Extra time for each further hop, which often needs a new connection. */
  hopMs: number
  /** The predicted time until an answer is capped at six round trips over the longest route on Earth. */
  answerMsMax: number
  /** How long to wait for the second of two responsible nodes after the first has answered. */
  secondAnswerMs: number
  /**
   * Maximum frames per look-up. Each attempt passes on half, so 512 allow nine attempts, or nine hops of three or more
   * bits.
   */
  budget: number
  /** Maximum partitions that a range query visits. */
  rangeBudget: number
  /** The queries of other peers count too. */
  openQueriesMax: number
  /** Replicas that must have a record before `stored` is emitted, so that two can fail at the same time. */
  acknowledgementsWanted: number
  /** Number of replicas to which each receiver forwards a record. */
  fanOut: number
  /** The peer compares its records with those of a replica at this interval. */
  compareIntervalMs: number
  /** Maximum number of new replicas that get a full comparison. The rest receive the records from those. */
  newReplicasMax: number
  /** Maximum records per comparison. A list of 512 takes 7 KiB. */
  sliceRecordsMax: number
  /** Request counts are reported, and replication levels are chosen, at this interval. */
  popularityIntervalMs: number
  /**
   * A key with this share of all look-ups is copied to every peer, one with half of it to every second peer, and so on.
   * Beehive's closed form with base 4 and one hop on average gives 1.5e-4 for 2,300 names per peer (`sim/grid/`). Here
   * the first hop resolves more bits, and 1e-3 gave a mean of 1.05 hops with 220 names per peer.
   */
  everywhereShare: number
  /** The popular keys of other partitions take 1.2 MB at 300 bytes each. */
  popularKeysMax: number
  cacheBytesMax: number
  /** Forwarded answers are cached only briefly, because they are not updated. */
  forwardedKeysMax: number
  forwardedTtlMs: number
  /** Per sender. */
  copiesPerSecond: number
}

/** For peers in different data centres. */
export const wideQueries: QueryTuning = {
  lookupMs: 3000,
  rangeMs: 6000,
  slackMs: 50,
  hopMs: 250,
  answerMsMax: 1500,
  secondAnswerMs: 30,
  budget: 512,
  rangeBudget: 1024,
  openQueriesMax: 1024,
  acknowledgementsWanted: 3,
  fanOut: 8,
  compareIntervalMs: 15_000,
  newReplicasMax: 3,
  sliceRecordsMax: 512,
  popularityIntervalMs: 60_000,
  everywhereShare: 0.001,
  popularKeysMax: 4096,
  cacheBytesMax: 8 * 1024 * 1024,
  forwardedKeysMax: 1024,
  forwardedTtlMs: 10_000,
  copiesPerSecond: 50,
}

export type QueryEvent =
  /** A look-up has ended. `records` has the newest record of each publisher without withdrawals, newest first. */
  | { kind: 'found'; id: number; outcome: Outcome; records: readonly SignedRecord[]; hops: number }
  /** A put has ended. The peers in `storedBy` certainly have the record, and others may. */
  | { kind: 'stored'; id: number; outcome: Outcome; storedBy: readonly PeerId[] }
  /**
   * A range query has ended. It continues at `next`, unless that is ''. It is incomplete if a partition did not answer.
   */
  | {
      kind: 'ranged'
      id: number
      records: readonly SignedRecord[]
      next: GridKey | ''
      isComplete: boolean
      partitions: number
    }
  /** The signed record of a peer that did not answer confirms this address. */
  | ({ kind: 'moved'; peer: PeerId } & Address)
  | { kind: 'silent'; peer: PeerId }

export type QueryEffect = Effect<QueryMessage, QueryEvent>

export type QueryContext = {
  readonly view: GridView
  readonly partition: Partition
  readonly random: Random
  readonly tuning: QueryTuning
  /** Only tests use another function than that of `key.ts`. */
  readonly gridKeyOf: (key: string) => GridKey
  /** Predicts the time until an answer: one round trip, or several if a connection must be opened. */
  readonly answerMs: (peer: PeerId) => number
  /** Returns 48 random bits, so that only peers on the path can forge an answer. */
  readonly newId: () => number
  readonly remoteQueries: RemoteQueryLimit
}

export function send(to: PeerId, message: QueryMessage): QueryEffect {
  return { do: 'send', to, message }
}

export function emit(event: QueryEvent): QueryEffect {
  return { do: 'emit', event }
}
