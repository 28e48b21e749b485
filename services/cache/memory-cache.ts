// Keeps the values of a store that are read often in the memory of this process, where a read does not wait.
//
// All changes of the store go through it, so what it returns is never older than the store.

import { createSieve } from '../../base/sieve-cache.ts'
import type { Eventual, KeyRange, ListedKey, StoredValue, ValueStore } from './value-store.ts'

const bytesMax = 32 * 1024 * 1024

export const valueId = (site: string, key: string): string => `${site}\0${key}`

export function sizeOf({ value, metadata }: Pick<StoredValue, 'value' | 'metadata'>): number {
  return (value?.length ?? 0) + (metadata?.length ?? 0)
}

export class MemoryStore implements ValueStore {
  readonly #store: ValueStore
  readonly #now: () => number
  readonly #values = createSieve<StoredValue>({ bytesMax, bytesOf: sizeOf })
  /** Counts the changes that began or ended. A value that was read during a change may be old. */
  #changes = 0

  constructor(store: ValueStore, now: () => number) {
    this.#store = store
    this.#now = now
  }

  /** Returns the value if it is in memory. */
  peek(site: string, key: string): StoredValue | undefined {
    const found = this.#values.get(valueId(site, key))
    return found?.expiresAt !== undefined && found.expiresAt <= this.#now() ? undefined : found
  }

  get(site: string, key: string): Eventual<StoredValue | undefined> {
    const known = this.peek(site, key)
    if (known !== undefined) return known
    const changes = this.#changes
    const remember = (found: StoredValue | undefined): StoredValue | undefined => {
      if (found !== undefined && changes === this.#changes) this.#values.set(valueId(site, key), found)
      return found
    }
    const found = this.#store.get(site, key)
    return found instanceof Promise ? found.then(remember) : remember(found)
  }

  put(site: string, key: string, value: StoredValue): Eventual<void> {
    this.#forget(site, key)
    const result = this.#store.put(site, key, value)
    return result instanceof Promise ? result.finally(() => this.#forget(site, key)) : result
  }

  swap(site: string, key: string, expected: number, value: StoredValue): Eventual<boolean> {
    const changes = this.#forget(site, key)
    const remember = (isSwapped: boolean): boolean => {
      if (isSwapped && changes === this.#changes) this.#values.set(valueId(site, key), withOwnMemory(value))
      else this.#forget(site, key)
      return isSwapped
    }
    const result = this.#store.swap(site, key, expected, value)
    if (!(result instanceof Promise)) return remember(result)
    return result.then(remember, error => {
      this.#forget(site, key)
      throw error
    })
  }

  list(site: string, range: KeyRange): Eventual<ListedKey[]> {
    return this.#store.list(site, range)
  }

  sites(): string[] {
    return this.#store.sites()
  }

  close(): Eventual<void> {
    return this.#store.close()
  }

  /** Returns the number of changes so far. */
  #forget(site: string, key: string): number {
    this.#values.delete(valueId(site, key))
    return ++this.#changes
  }
}

/** Small buffers share memory, which would stay as long as one of them. */
function withOwnMemory(stored: StoredValue): StoredValue {
  const { value } = stored
  return value === undefined || value.buffer.byteLength === value.length
    ? stored
    : { ...stored, value: new Uint8Array(value) }
}
