// Limits how many requests a command sends at a time.

import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'

/** Edges read or queried concurrently. */
export const batchSize = 20

export function inBatches<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> {
  return mapConcurrently(items, batchSize, work)
}
