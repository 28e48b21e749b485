// The keys of a site in the form that its functions use.

import { createSieve } from '../../base/sieve-cache.ts'
import { type KeyRequest, type KeyResult, neverExpires } from './leader/store-messages.ts'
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
  /**
   * With `cacheMs`, the edge may answer with what it read up to a second ago, and for `cacheMs` while it knows of no
   * change.
   */
  get(key: string, cacheMs?: number): Promise<KeyValue | undefined>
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
  /** Set when the read has ended, if the copy can be used for longer than `copyMs`. */
  readonly lasting?: { readonly position: string; readonly expiresAt: number }
}

interface StoreChanges {
  /** Returns a text that changes with every write to a store; undefined if this edge does not learn of writes. */
  readonly positionOf: (space: string) => string | undefined
  readonly date: () => number
}

const copyMs = 1000
const copiesBytesMax = 16 * 1024 * 1024

/** `now` is a monotonic clock in ms. */
export function createSiteKeys(
  run: (space: string, request: KeyRequest) => Promise<KeyResult>,
  now: () => number,
  changes?: StoreChanges,
): (space: string) => KeyValues {
  const copies = createSieve<Copy>({ bytesMax: copiesBytesMax, bytesOf: ({ bytes }) => bytes })
  return space => {
    const isUsable = ({ askedAt, lasting }: Copy, cacheMs: number): boolean => {
      const ageMs = now() - askedAt
      if (ageMs < copyMs) return true
      if (lasting === undefined || ageMs >= cacheMs) return false
      return lasting.position === changes!.positionOf(space) && changes!.date() < lasting.expiresAt
    }
    const write = async (request: KeyRequest & { readonly key: string }): Promise<void> => {
      await run(space, request).finally(() => copies.delete(valueId(space, request.key)))
    }
    return {
      async get(key, cacheMs) {
        if (cacheMs === undefined) return valueIn(await run(space, { kind: 'get', key }))
        const id = valueId(space, key)
        const known = copies.get(id)
        if (known !== undefined && isUsable(known, cacheMs)) return known.found
        // The position comes first, so that a write during the read ends the copy.
        const position = changes?.positionOf(space)
        const reading = run(space, { kind: 'get', key })
        const copy = { askedAt: now(), found: reading.then(valueIn), bytes: id.length }
        copies.set(id, copy)
        const found = await copy.found
        const expiresAt = expiryIn(await reading)
        const lasting = position !== undefined && { lasting: { position, expiresAt } }
        if (copies.get(id) === copy)
          copies.set(id, { ...copy, ...lasting, bytes: id.length + (found?.value.length ?? 0) })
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

const valueIn = ({ found }: KeyResult): KeyValue | undefined =>
  found && { value: found.value, metadata: found.metadata }

/** An expiry is no write. A leader of release 0.8.0 does not state it, so its values may expire at any time. */
function expiryIn({ found }: KeyResult): number {
  return found === undefined || found.expiresAt === neverExpires ? Infinity : (found.expiresAt ?? 0)
}
