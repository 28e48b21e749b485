// The set of content roots that names on chain refer to: it decides what is stored, and by which edges.
//
// Reading a million names takes seconds, and one block changes a few of them. So the root of each name is kept, a
// change costs only what changed, and subscribers receive each root that is added or removed. Names also expire, which
// no block reports, and the system clock may have been wrong: all names are read again every minute, a part at a time.

export interface NamedRootsOptions {
  /** Returns all names, expired ones too. It is called for every round. */
  readonly labels: () => Iterable<string>
  /** Returns undefined for names that have expired or have no content. */
  readonly rootOf: (label: string) => string | undefined
  /** Returns the few further roots that names refer to, such as their zones. */
  readonly others: () => Iterable<string>
  /** Returns the milliseconds of a monotonic clock. */
  readonly now: () => number
}

export interface NamedRoots extends Iterable<string> {
  has(root: string): boolean
  /** Whether a name points to the root at present. */
  isLive(root: string): boolean
  /** Returns the number of names that point to a root, plus one if it is among the other roots. */
  referencesTo(root: string): number
  /** Calls `subscriber` with each root that is added (`isNamed`) or removed. */
  onChange(subscriber: (root: string, isNamed: boolean) => void): void
  /** Reads these names again. */
  namesChanged(labels: readonly string[]): void
  /** Reads `others`, and as many names as are due. */
  refresh(): void
}

/** Duration of one pass over all names. */
const roundMs = 60_000

export function createNamedRoots({ labels, rootOf, others, now }: NamedRootsOptions): NamedRoots {
  const rootByLabel = new Map<string, string>()
  const counts = new Map<string, number>()
  let otherRoots: ReadonlySet<string> = new Set()
  const subscribers: ((root: string, isNamed: boolean) => void)[] = []
  const emit = (root: string, isNamed: boolean): void => {
    for (const subscriber of subscribers) subscriber(root, isNamed)
  }
  const count = (root: string, step: 1 | -1): void => {
    const sum = (counts.get(root) ?? 0) + step
    if (sum > 0) counts.set(root, sum)
    else counts.delete(root)
    if (sum === (step > 0 ? 1 : 0) && !otherRoots.has(root)) emit(root, step > 0)
  }
  const read = (label: string): void => {
    const before = rootByLabel.get(label)
    const after = rootOf(label)
    if (before === after) return
    if (after === undefined) rootByLabel.delete(label)
    else rootByLabel.set(label, after)
    if (after !== undefined) count(after, 1)
    if (before !== undefined) count(before, -1)
  }
  const readOthers = (): void => {
    const before = otherRoots
    const after = new Set(others())
    otherRoots = after
    for (const root of after) if (!before.has(root) && !counts.has(root)) emit(root, true)
    for (const root of before) if (!after.has(root) && !counts.has(root)) emit(root, false)
  }
  for (const label of labels()) read(label)
  let remaining = labels()[Symbol.iterator]()
  let readAt = now()
  return {
    has: root => counts.has(root) || otherRoots.has(root),
    isLive: root => counts.has(root),
    referencesTo: root => (counts.get(root) ?? 0) + Number(otherRoots.has(root)),
    *[Symbol.iterator]() {
      yield* counts.keys()
      for (const root of otherRoots) if (!counts.has(root)) yield root
    },
    onChange: subscriber => void subscribers.push(subscriber),
    namesChanged: labels => labels.forEach(read),
    refresh() {
      readOthers()
      const share = Math.min(1, (now() - readAt) / roundMs)
      const due = Math.ceil(share * (rootByLabel.size + 1))
      readAt = now()
      for (let i = 0; i < due; i++) {
        const { done, value } = remaining.next()
        if (done) remaining = labels()[Symbol.iterator]()
        else read(value)
      }
    },
  }
}
