// The interface between the two halves of the P-Grid: `structure.ts` maintains the peer's position in the trie,
// `queries.ts` routes queries, records and updates along it. Each is a separate state machine with its own frames and
// can be tested and simulated alone.

import type { Address } from '../peer-address.ts'
import type { PeerId } from '../peer-id.ts'
import type { SignedRecord } from '../records/record.ts'
import type { GridKey, Path } from './path.ts'

/** Another peer, as last reported. */
export type Reference = Address & {
  readonly peer: PeerId
  readonly path: Path
  /** The peer raises these 48 bits at each change of path or address. The highest revision counts. */
  readonly revision: number
}

/** The position of this peer in the trie, provided by `structure.ts`. */
export interface GridView {
  self(): Reference
  /**
   * Returns false until this peer has the records of its position. Until then it is responsible for nothing, whatever
   * its path.
   */
  isPlaced(): boolean
  /** Returns known members in any order, for the time in which this peer has no position. */
  firstHops(): readonly Reference[]
  /**
   * Returns the peers of the complementary subtree at `level` (from 1). Those that answer come first, the nearest
   * first.
   */
  references(level: number): readonly Reference[]
  /** Returns the known peers that are responsible for a key of another partition, in any order. */
  responsibleFor(key: GridKey): readonly Reference[]
  /** Returns the other peers with the same path, best first. */
  replicas(): readonly Reference[]
  /** `isOutdated` means that the peer is not responsible where it seemed to be. */
  answered(peer: PeerId, tookMs: number, isOutdated: boolean): void
  /** Reports that the peer did not answer. The structure decides about repairs. */
  silent(peer: PeerId, now: number): void
}

/** The records that this peer stores, provided by `records/partition-store.ts`. All of them are validated. */
export interface Partition {
  /** Includes withdrawals, so that callers can merge the records of several peers. */
  get(key: string, now: number): SignedRecord[]
  put(record: SignedRecord, now: number): 'stored' | 'known' | 'stale' | 'refused'
  /**
   * Returns the records whose grid key is in [from, to), in the order of grid keys. Without `to` there is no upper
   * bound.
   */
  range(from: GridKey, to: GridKey | undefined, countMax: number, now: number): SignedRecord[]
  /** Counts the records whose grid key begins with `prefix`. */
  count(prefix: Path): number
  /** Drops the records outside `prefix`. Call it after a split, when the other side has them. */
  keepOnly(prefix: Path): void
}
