// The roots that this edge is assigned by rendezvous hashing: those for which it is among the `replicas`
// heaviest edges.
//
// Weighing every root against every edge takes 1 µs each, 90 s with 1,000 edges and 100,000 roots. Here a
// change of the edges costs one hash for each root that it can affect. These are the candidates: roots for
// which this edge is so heavy that it can be among the first. For all others about 40 edges are heavier, and
// the probability that fewer than three of them are left is below 10⁻¹⁰. The work is a generator, so that
// callers can run it in slices.

import { rendezvousWeight } from '../../base/rendezvous-hash.ts'

/** `heavierCount` is the number of live edges with a greater weight. */
type Candidate = { readonly weight: string; heavierCount: number; generation: number }

/** Maximum expected number of edges that outweigh this one for a candidate root. */
const heavierMax = 40

export interface AssignedRootsOptions {
  readonly self: string
  readonly replicas: number
  /** All roots, read whenever the candidates are reselected. */
  readonly all: Iterable<string>
}

export class AssignedRoots {
  readonly #options: AssignedRootsOptions
  readonly #roots = new Set<string>()
  readonly #candidates = new Map<string, Candidate>()
  /** Live edges other than this one. */
  #others: ReadonlySet<string> = new Set()
  /** Number of other edges when the candidates were selected. */
  #selectedFor = 0
  #generation = 0

  constructor(options: AssignedRootsOptions) {
    this.#options = options
  }

  /** Updated in place. */
  get roots(): ReadonlySet<string> {
    return this.#roots
  }

  /** Whether this edge could be assigned the root if other edges were left out. */
  hasCandidate(root: string): boolean {
    return this.#candidates.has(root)
  }

  add(root: string): void {
    const weight = rendezvousWeight(root, this.#options.self)
    if (!this.#isCandidate(weight)) return
    let heavierCount = 0
    for (const other of this.#others) if (rendezvousWeight(root, other) > weight) heavierCount++
    this.#candidates.set(root, { weight, heavierCount, generation: this.#generation })
    this.#assign(root, heavierCount)
  }

  delete(root: string): void {
    this.#candidates.delete(root)
    this.#roots.delete(root)
  }

  /** Applies a new list of live edges. Each step takes some microseconds, or a millisecond for a new candidate. */
  *setEdges(edges: readonly string[]): Generator<void> {
    const { all, self } = this.#options
    const before = this.#others
    this.#others = new Set(edges.filter(edge => edge !== self))
    const joined = [...this.#others].filter(edge => !before.has(edge))
    const left = [...before].filter(edge => !this.#others.has(edge))
    if (joined.length + left.length === 0) return
    const generation = ++this.#generation
    const size = this.#others.size
    const isReselected = size < 0.75 * this.#selectedFor || size > 2 * this.#selectedFor
    if (isReselected) this.#selectedFor = size
    for (const [root, candidate] of this.#candidates) {
      if (candidate.generation < generation) this.#update(root, candidate, joined, left)
      yield
    }
    if (!isReselected) return
    for (const root of all) {
      if (!this.#candidates.has(root)) this.add(root)
      yield
    }
  }

  #update(root: string, candidate: Candidate, joined: readonly string[], left: readonly string[]): void {
    const { weight } = candidate
    if (!this.#isCandidate(weight)) {
      this.delete(root)
      return
    }
    for (const edge of joined) if (rendezvousWeight(root, edge) > weight) candidate.heavierCount++
    for (const edge of left) if (rendezvousWeight(root, edge) > weight) candidate.heavierCount--
    candidate.generation = this.#generation
    this.#assign(root, candidate.heavierCount)
  }

  #assign(root: string, heavierCount: number): void {
    if (heavierCount < this.#options.replicas) this.#roots.add(root)
    else this.#roots.delete(root)
  }

  #isCandidate(weight: string): boolean {
    const share = Number.parseInt(weight.slice(0, 12), 16) / 2 ** 48
    return (1 - share) * this.#selectedFor <= heavierMax
  }
}
