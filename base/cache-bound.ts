// An LRUCache that grows with its entries. The option `max` would allocate 16 to 32 bytes for every entry up front.

import { LRUCache } from 'lru-cache'

/** Returns a cache that evicts the least recently used entry. `get` and `set` count as a use; `peek` does not. */
export function boundedCache<Key extends {}, Value extends {}>(
  entriesMax: number,
  options: LRUCache.OptionsBase<Key, Value, unknown> = {},
): LRUCache<Key, Value> {
  return new LRUCache({ ...options, maxSize: entriesMax, sizeCalculation: () => 1 })
}
