// The clients of the servers that were contacted last.

import { LRUCache } from 'lru-cache'
import type { OriginClient } from './origin-client.ts'

/** A client that makes room for another one finishes its requests. `clear` ends those of the others. */
export function createOriginClients(max: number): LRUCache<string, OriginClient> {
  return new LRUCache({
    max,
    dispose: (client, _key, reason) => void client.close(reason === 'evict' ? 'finish' : undefined),
  })
}
