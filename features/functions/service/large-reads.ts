// workerd keeps the memory in which a function has received a large value. On a small server, that memory is then
// missing for the next such value, and a process that waits for one is never idle, so nothing would end it.

import { isFault } from '../../../base/fault.ts'
import { smallValueBytesMax } from '../../stores/service/large-values.ts'
import type { KeyValues } from '../../stores/service/site-keys.ts'

/** Returns a wrapper for the namespaces of one process. Calls `retire` if memory is short after a large read. */
export function watchLargeReads(retire: () => void): (keys: KeyValues) => KeyValues {
  let hasReadLarge = false
  return keys => ({
    ...keys,
    async get(key, cacheMs) {
      const found = await keys.get(key, cacheMs).catch(error => {
        if (hasReadLarge && isFault(error, 'function/limited')) retire()
        throw error
      })
      hasReadLarge ||= (found?.value.length ?? 0) > smallValueBytesMax
      return found
    },
  })
}
