// Detects partitions without live peers and decides which peers take them over.
//
// It records how long each level of the path has had no reference. If the sibling of a partition is dead, the
// peers of the partition shorten their path and become responsible for both (Archimidis calls this twins
// repair). Two sibling partitions with too few peers for both merge as well; they only split again with more
// than twice nMin peers, so they do not alternate. If a larger subtree is dead, about one peer of the other
// side re-creates it, chosen by a random draw. If all peers shortened their paths instead, every record of that
// side would have to move.

import type { Random } from '../../../base/random.ts'
import { type Path, sibling } from '../path.ts'
import type { RoutingTable } from '../routing-table.ts'

export class DeadPartitions {
  readonly #emptySince = new Map<number, number>()

  clear(): void {
    this.#emptySince.clear()
  }

  /**
   * Returns the new path if it is time to leave `path`. For the last level, `isEmpty` also covers two partitions with
   * too few peers. `peers` is the number of peers in this partition.
   */
  newPath(
    path: Path,
    isEmpty: (level: number) => boolean,
    peers: number,
    { deadPartitionMs, random }: { deadPartitionMs: number; random: Random },
    now: number,
  ): Path | undefined {
    for (let level = path.length; level > 0; level--) {
      const since = this.#emptySince.get(level) ?? now
      if (!isEmpty(level)) this.#emptySince.delete(level)
      else if (since + deadPartitionMs > now) this.#emptySince.set(level, since)
      else {
        this.#emptySince.set(level, now - deadPartitionMs / 2) // try again if nothing comes of it
        if (level === path.length) return path.slice(0, -1)
        if (peers > 1 && random.next() < 1 / (peers * 2 ** (path.length - level))) return sibling(path, level)
      }
    }
    return undefined
  }

  /** A level is dead while it has no reference. */
  get isAnyDead(): boolean {
    return this.#emptySince.size > 0
  }

  dueAt(deadPartitionMs: number): number {
    return Math.min(...[...this.#emptySince.values()].map(since => since + deadPartitionMs))
  }
}

/**
 * Whether the sibling partition is dead, or both partitions together have too few peers for two. A peer that is
 * responsible for both halves does not keep the dead one alive.
 */
export function isThin(path: Path, table: RoutingTable, nMin: number): boolean {
  if (!table.isInhabited(path.length)) return true
  const twins = table.references(path.length)
  const mine = table.replicas().length + 1
  const theirs = twins.length
  const isLeaf = twins.every(twin => twin.path.length === path.length)
  return isLeaf && Math.min(mine, theirs) < nMin && mine + theirs < 2 * nMin
}
