// Values without a leader, such as cached responses, in the form that functions use.

import type { ReplicatedValues } from '../../../services/key-value/replicated-values.ts'
import { isCachedSpace } from '../../../services/key-value/value-spaces.ts'
import type { KeyValues } from '../../stores/service/site-keys.ts'

export function keysOf(values: ReplicatedValues, site: string): KeyValues {
  return {
    async get(key, cacheMs) {
      // Computing a response again is usually quicker than asking distant replicas for it.
      const found = await values.get(
        site,
        key,
        cacheMs !== undefined && isCachedSpace(site) ? 'nearest' : 'any',
      )
      return found?.value && { value: found.value, metadata: found.metadata }
    },
    put: (key, value, options) => values.put(site, key, value, options),
    delete: key => values.delete(site, key),
    list: range => values.list(site, range),
  }
}
