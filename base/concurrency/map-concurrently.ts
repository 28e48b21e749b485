// Maps items with an asynchronous action, a limited number at a time.

/**
 * Starts the actions in the order of the items, and returns the results in that order. Reads `items` lazily.
 *
 * Like `Promise.all`, rejects with the first error and cancels nothing: each error reduces the concurrency by one, and
 * the remaining items are still started. To stop early, let `action` check a deadline or a signal.
 */
export async function mapConcurrently<Item, Result>(
  items: Iterable<Item>,
  concurrency: number,
  action: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const waiting = items[Symbol.iterator]()
  const results: Result[] = []
  let started = 0
  const work = async (): Promise<void> => {
    for (let next = waiting.next(); !next.done; next = waiting.next()) {
      const index = started++
      results[index] = await action(next.value)
    }
  }
  await Promise.all(Array.from({ length: concurrency }, work))
  return results
}
