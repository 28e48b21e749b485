// Maps items with an asynchronous action, a limited number at a time.

import pMap from 'p-map'

/** Keeps the order of the items. The first error rejects at once: running actions go on, and no further one starts. */
export function mapConcurrently<Item, Result>(
  items: Iterable<Item>,
  concurrency: number,
  action: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  return pMap(items, item => action(item), { concurrency })
}
