// Numbers and short texts by name that all threads see, and that may be forgotten when there are too many.

import { fromUtf8, utf8 } from '../../bytes.ts'
import type { SharedCache } from './byte-cache.ts'

export interface Notes {
  /** Returns 0 for an unknown name. */
  get(name: string): number
  set(name: string, value: number): void
  getText(name: string): string | undefined
  setText(name: string, text: string): void
}

const number = new Float64Array(1)
const numberBytes = new Uint8Array(number.buffer)

/** Returns notes that are isolated from other scopes. */
export function notesIn(cache: SharedCache, scope: number): Notes {
  const prefix = `${scope.toString(36)} `
  return {
    get: name => (cache.usedBytes > 0 && cache.readInto(prefix + name, numberBytes) ? number[0]! : 0),
    set(name, value) {
      number[0] = value
      if (value !== 0) cache.set(prefix + name, numberBytes)
      else if (cache.usedBytes > 0) cache.delete(prefix + name)
    },
    getText(name) {
      const bytes = cache.get(prefix + name)
      return bytes && fromUtf8(bytes)
    },
    setText: (name, text) => void cache.set(prefix + name, utf8(text)),
  }
}
