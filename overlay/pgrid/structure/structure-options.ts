// Options of the trie, with the reason for each value.

import type { Random } from '../../../base/random.ts'
import type { Address } from '../../peer-address.ts'
import type { PeerId } from '../../peer-id.ts'
import type { Partition } from '../view.ts'
import type { MemberList } from './members.ts'

export type StructureTuning = {
  /** Minimum peers per partition. With five, losing a third of all peers at once loses one partition in 243. */
  nMin: number
  /** Number of records above which a partition splits, if there are enough peers for two. */
  deltaMax: number
  /**
   * EPFL's implementation keeps 10 references per level. With ten, five levels hold while 30 % of the peers are online:
   * (1 - .7^10)^5 = .87.
   */
  refsMax: number
  replicasMax: number
  relativesMax: number
  /** Partitions of which a few peers are cached, so that a query takes one hop. The cache takes 600 kB. */
  partitionsMax: number
  /** Follow-up exchanges, each with a closer peer. EPFL's implementation uses 3; the 2001 paper finds 2 best. */
  recursionMax: number
  /** Exchanges have this interval while they are useful. Useless ones double it, up to `idleExchangeIntervalMs`. */
  exchangeIntervalMs: number
  idleExchangeIntervalMs: number
  answerTimeoutMs: number
  /**
   * Other peers take over a subtree that has had no known peer for this long. Use much more than membership needs to
   * settle. Look-ups in the subtree fail meanwhile.
   */
  deadPartitionMs: number
  /** How long a peer is remembered after its last report. */
  referenceTtlMs: number
  /**
   * A peer decides at this interval whether to move to a partition with too few peers. EPFL's implementation has 2
   * minutes.
   */
  balanceIntervalMs: number
  missesMax: number
}

export type StructureOptions = {
  tuning: StructureTuning
  /** Other peers reach this one at this address. */
  self: Address & { readonly peer: PeerId }
  random: Random
  partition: Partition
  /** Only live members are used as references. */
  members: MemberList
  rttMs?: (peer: PeerId) => number | undefined
}

export const wideGridTuning: StructureTuning = {
  nMin: 5,
  deltaMax: 4096, // 1.2 MB with 300 bytes each, which takes a few seconds to copy
  refsMax: 10,
  replicasMax: 64, // twelve times nMin, far more than a partition keeps
  relativesMax: 64, // the same, because peers that split earlier are counted individually
  partitionsMax: 1024,
  recursionMax: 3,
  exchangeIntervalMs: 2000,
  idleExchangeIntervalMs: 60_000,
  answerTimeoutMs: 3000,
  deadPartitionMs: 60_000,
  referenceTtlMs: 3_600_000,
  balanceIntervalMs: 120_000,
  missesMax: 3,
}
