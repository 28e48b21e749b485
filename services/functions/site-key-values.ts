// The keys of one site in the form that its functions use.

import type { ReplicatedValues } from '../cache/replicated-values.ts'
import type { KeyValues } from './key-value-binding.ts'

export function keysOf(values: ReplicatedValues, site: string): KeyValues {
  return {
    async get(key) {
      const found = await values.get(site, key)
      return found?.value && { value: found.value, metadata: found.metadata }
    },
    put: (key, value, options) => values.put(site, key, value, options),
    delete: key => values.delete(site, key),
    list: range => values.list(site, range),
  }
}
