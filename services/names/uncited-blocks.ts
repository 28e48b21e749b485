// Lets an attester confirm a few blocks for a changed name, although its own lookup still finds the earlier record.
//
// An edge that is behind can be a replica of the name. It hands out the earlier record, also as copies of a popular
// key, until it has accepted the new one. Attesters that insisted on finding the new record would wait for that edge,
// and the edge for them.

import { boundedCache } from '../../base/cache-bound.ts'
import { publishersPerName } from './io/publish-names.ts'

/** Limits the requests to endpoints that a burst of changes allows. */
const namesMax = 256

export class UncitedBlocks {
  readonly #blocks = boundedCache<string, Set<number>>(namesMax)

  changed(labels: readonly string[]): void {
    for (const label of labels.slice(-namesMax)) this.#blocks.set(label, new Set())
  }

  /** Allows as many blocks as the change has publishers, because each may cite another one. */
  allow(label: string, block: number): boolean {
    const blocks = this.#blocks.get(label)
    if (blocks === undefined) return false
    if (blocks.size < publishersPerName) blocks.add(block)
    return blocks.has(block)
  }
}
