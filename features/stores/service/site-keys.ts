// The keys of a site in the form that its functions use.

import { hash } from 'node:crypto'
import { Fault } from '../../../base/fault.ts'
import { KeyCopies, type KeyCopiesOptions } from './key-copies.ts'
import type { KeyRequest, KeyResult } from './leader/store-messages.ts'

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
   * With `cacheMs`, the edge may answer with what it read that long ago, unless it has known of a change for a second.
   */
  get(key: string, cacheMs?: number): Promise<KeyValue | undefined>
  /** With `replaces`, the key must have a value with that `valueDigest` at the write. Fault input/declined. */
  put(
    key: string,
    value: Uint8Array,
    options: KeyOptions & { readonly replaces?: string | undefined },
  ): Promise<void>
  delete(key: string): Promise<void>
  /** Lists the keys that follow `after`. If there are more, `next` is the `after` of the next page. */
  list(range: { readonly prefix: string; readonly after: string; readonly countMax: number }): Promise<{
    readonly keys: readonly (KeyOptions & { readonly key: string })[]
    readonly next: string | undefined
  }>
}

export const valueDigest = (value: Uint8Array | undefined): string | undefined =>
  value && hash('sha256', value)

type Run = (space: string, request: KeyRequest) => Promise<KeyResult>

/** `now` is a monotonic clock in ms. Call `onEntries` when the log of a store may have grown. */
export function createSiteKeys(
  run: Run,
  now: () => number,
  logs: Pick<KeyCopiesOptions, 'logOf' | 'date'> = { logOf: () => undefined, date: now },
): ((space: string) => KeyValues) & { onEntries(space: string): void } {
  const read = (space: string, key: string): Promise<KeyResult> => run(space, { kind: 'get', key })
  const copies = new KeyCopies({ read, now, ...logs })
  const keysOf = (space: string): KeyValues => {
    const write = async (request: KeyRequest & { readonly key: string }): Promise<void> => {
      const { isChanged } = await run(space, request).finally(() => copies.replace(space, request.key))
      if (isChanged === false)
        throw new Fault('input/declined', 'the value has changed since it was opened', {
          hint: 'Open it again.',
        })
    }
    return {
      async get(key, cacheMs) {
        const found =
          cacheMs === undefined ? (await read(space, key)).found : await copies.get(space, key, cacheMs)
        return found && { value: found.value, metadata: found.metadata }
      },
      put: (key, value, options) => write({ kind: 'put', key, value, ...options }),
      delete: key => write({ kind: 'delete', key }),
      async list(range) {
        const { keys = [], next } = await run(space, { kind: 'list', ...range })
        return { keys: keys.map(({ key, metadata, expiresAt }) => ({ key, metadata, expiresAt })), next }
      },
    }
  }
  return Object.assign(keysOf, { onEntries: (space: string) => copies.refresh(space) })
}
