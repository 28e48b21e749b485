// Divides the limits for zones among their owners. When a limit is reached, the owner who uses most loses zones.
//
// So an owner with many names or large zones cannot keep out others. An owner never displaces one who uses less, which
// also prevents that two owners displace each other in turns. Rejected: first come, first served, where sixteen names
// with the largest zones fill the memory of every edge.

export interface Usage {
  readonly owner: string
  readonly size: number
}

/**
 * Selects the items to evict so that `candidate` fits into `max`. Undefined if the owner of `candidate` would then use
 * at least as much as every other owner.
 */
export function evictionsFor<T extends Usage>(
  held: readonly T[],
  candidate: Usage,
  max: number,
): readonly T[] | undefined {
  const left = new Set(held)
  const usage = new Map<string, number>()
  for (const { owner, size } of held) usage.set(owner, (usage.get(owner) ?? 0) + size)
  const wanted = (usage.get(candidate.owner) ?? 0) + candidate.size
  usage.delete(candidate.owner)
  let total = held.reduce((sum, { size }) => sum + size, candidate.size)
  while (total > max) {
    const [owner, used] = [...usage].reduce((a, b) => (b[1] > a[1] ? b : a), ['', 0])
    if (used <= wanted) return undefined
    const own = [...left].filter(item => item.owner === owner)
    const largest = own.reduce((a, b) => (b.size > a.size ? b : a))
    left.delete(largest)
    usage.set(owner, used - largest.size)
    total -= largest.size
  }
  return held.filter(item => !left.has(item))
}

/** Counts the names of each owner, to decide at the limit of names without a pass over all of them. */
export class NameCounts {
  readonly #counts = new Map<string, number>()
  #largest = { owner: '', count: 0 }

  constructor(owners: Iterable<string>) {
    for (const owner of owners) this.add(owner, 1)
  }

  add(owner: string, change: 1 | -1): void {
    const count = (this.#counts.get(owner) ?? 0) + change
    this.#counts.set(owner, count)
    if (count > this.#largest.count) this.#largest = { owner, count }
    else if (owner === this.#largest.owner) {
      this.#largest = { owner, count }
      for (const [owner, count] of this.#counts)
        if (count > this.#largest.count) this.#largest = { owner, count }
    }
  }

  /** The owner that loses a name so that `owner` can have one more; undefined if nobody has more names. */
  displacedBy(owner: string): string | undefined {
    const { owner: largest, count } = this.#largest
    return count > (this.#counts.get(owner) ?? 0) + 1 ? largest : undefined
  }
}
