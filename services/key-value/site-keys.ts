// The keys of a site in the form that its functions use.

import { createSieve } from '../../base/sieve-cache.ts'
import type { KeyRequest, KeyResult } from './leader/store-messages.ts'
import { valueId } from './value-store.ts'

export interface KeyValue {
  readonly value: Uint8Array
  /** JSON text. */
  readonly metadata: string | undefined
}

export interface KeyOptions {
  readonly metadata: string | undefined
  /** Unix time in ms. */
  readonly expiresAt: number | undefined
}

/** Gives access to the keys of one site at all its edges. Faults: net/unreachable, store/full. */
export interface KeyValues {
  /** Limit of one value, if it is below the usual one. */
  readonly valueBytesMax?: number
  /** With `mayBeOld`, the edge may answer with what it read up to a second ago. */
  get(key: string, mayBeOld?: boolean): Promise<KeyValue | undefined>
  put(key: string, value: Uint8Array, options: KeyOptions): Promise<void>
  delete(key: string): Promise<void>
  /** Lists the keys that follow `after`. If there are more, `next` is the `after` of the next page. */
  list(range: { readonly prefix: string; readonly after: string; readonly countMax: number }): Promise<{
    readonly keys: readonly (KeyOptions & { readonly key: string })[]
    readonly next: string | undefined
  }>
}

interface Copy {
  readonly askedAt: number
  readonly found: Promise<KeyValue | undefined>
  readonly bytes: number
}

const copyMs = 1000
const copiesBytesMax = 16 * 1024 * 1024

/** `now` is a monotonic clock in ms. */
export function createSiteKeys(
  run: (space: string, request: KeyRequest) => Promise<KeyResult>,
  now: () => number,
): (space: string) => KeyValues {
  const copies = createSieve<Copy>({ bytesMax: copiesBytesMax, bytesOf: ({ bytes }) => bytes })
  return space => {
    const read = async (key: string): Promise<KeyValue | undefined> => {
      const { found } = await run(space, { kind: 'get', key })
      return found && { value: found.value, metadata: found.metadata }
    }
    const write = async (request: KeyRequest & { readonly key: string }): Promise<void> => {
      await run(space, request).finally(() => copies.delete(valueId(space, request.key)))
    }
    return {
      async get(key, mayBeOld) {
        if (!mayBeOld) return read(key)
        const id = valueId(space, key)
        const known = copies.get(id)
        if (known !== undefined && now() - known.askedAt < copyMs) return known.found
        const copy = { askedAt: now(), found: read(key), bytes: id.length }
        copies.set(id, copy)
        const found = await copy.found
        if (copies.get(id) === copy)
          copies.set(id, { ...copy, bytes: id.length + (found?.value.length ?? 0) })
        return found
      },
      put: (key, value, options) => write({ kind: 'put', key, value, ...options }),
      delete: key => write({ kind: 'delete', key }),
      async list(range) {
        const { keys = [], next } = await run(space, { kind: 'list', ...range })
        return { keys: keys.map(({ key, metadata, expiresAt }) => ({ key, metadata, expiresAt })), next }
      },
    }
  }
}
