// Stored responses by URL, with several variants each (RFC 9111 §4.1).
//
// The size in bytes is limited; SIEVE evicts. The variants of a URL are evicted together, and their number is limited.
// A response is stored when its body is complete. The body of an evicted response is notified, because readers may
// still use it.

import { createSieve } from '../../base/sieve-cache.ts'
import { type Field, hasField } from '../semantics/message.ts'
import { matchesVariant, variantOf, varyNames } from './match-vary.ts'
import type { SharedBody } from './replayable-body.ts'
import type { Freshness } from './response-age.ts'
import { hasCredentials, hasStatedLifetime } from './storable.ts'

export interface Stored {
  readonly status: number
  /** Content-Length is left out, because it follows from the body. */
  readonly fields: readonly Field[]
  readonly freshness: Freshness
  /** Fields named by Vary, and their normalised values in the request. */
  readonly names: readonly string[]
  readonly variant: string
  readonly body: SharedBody
  /** Set if the size was known before the body arrived. */
  readonly sizeBytes: number | undefined
  /** No other body has this number. */
  readonly bodyId?: number
  /** The visitor requested this path and query. A purge compares it. */
  readonly publicTarget?: string | undefined
}

export interface Store {
  /** The newest matching variant. */
  find(key: string, request: readonly Field[]): Stored | undefined
  /** Whether any variant is stored for this URL. */
  has(key: string): boolean
  /** Whether a slice of any URL is stored. */
  hasSlices(): boolean
  /** Replaces the variant with the same key. If there is no room, the body is notified at once. */
  put(key: string, stored: Stored): void
  /** Removes all variants (§4.4) and slices. */
  remove(key: string): void
  /** Removes the URLs of which a variant matches. */
  purge(isPurged: (stored: Stored) => boolean): void
  /** Identifies requests that can share a response, as far as the stored variants tell. */
  flightKey(key: string, request: readonly Field[]): string
  /** Evicts until at most `bytesLeft` remain. */
  shrink(bytesLeft: number): void
  usage(): { readonly entries: number; readonly bytes: number }
}

/** More than usual combinations of language and coding; beyond that an origin varies by user. */
const variantsMax = 16
/** Memory of an entry beside body and fields, as measured (response-store-memory.test.ts). */
const overheadBytes = 3700

interface StoreEntry {
  /** The key counts as memory too, because URLs may be long. */
  readonly key: string
  readonly variants: readonly Stored[]
}

/** No URL has a space. */
const sliceMark = ' #'

/** Returns the key of one slice of a large resource. */
export const sliceKey = (key: string, index: number): string => `${key}${sliceMark}${index}`

export const isSameOrSlice = (other: string, key: string): boolean =>
  other === key || (other.startsWith(key) && other.startsWith(sliceMark, key.length))

/** A request with credentials gets no response that is stored without a stated lifetime: its own may be personal. */
export function matches(stored: Stored, request: readonly Field[]): boolean {
  if (stored.body.isGone) return false
  if (hasCredentials(request) && !hasStatedLifetime(stored.freshness)) return false
  return matchesVariant(stored.fields, stored.variant, stored.names, request)
}

export function createStore(bytesMax: number): Store {
  const slices = new Set<string>()
  const sieve = createSieve<StoreEntry>({
    bytesMax,
    bytesOf: ({ key, variants }) => variants.reduce((sum, one) => sum + bytesOf(one), 2 * key.length),
    onEvicted({ key, variants }) {
      slices.delete(key)
      releaseBodies(variants, [])
    },
  })
  const drop = (key: string): void => {
    const before = sieve.get(key)?.variants ?? []
    sieve.delete(key)
    slices.delete(key)
    releaseBodies(before, [])
  }
  return {
    find: (key, request) => sieve.get(key)?.variants.find(stored => matches(stored, request)),
    has: key => sieve.has(key),
    hasSlices: () => slices.size > 0,
    put(key, stored) {
      const before = sieve.get(key)?.variants ?? []
      const others = before.filter(
        one => one.variant !== stored.variant || one.names.join() !== stored.names.join(),
      )
      const kept = [stored, ...others.slice(0, variantsMax - 1)]
      // The sieve accepts no entry above a quarter of its size, so the oldest variants are dropped first.
      while (kept.length > 1 && kept.reduce((sum, one) => sum + bytesOf(one), 0) > bytesMax / 5) kept.pop()
      sieve.set(key, { key, variants: kept })
      if (key.includes(sliceMark) && sieve.has(key)) slices.add(key)
      stored.body.setStored(true)
      releaseBodies([stored, ...before], sieve.has(key) ? kept : [])
    },
    remove(key) {
      drop(key)
      for (const slice of slices) if (isSameOrSlice(slice, key)) drop(slice)
    },
    purge(isPurged) {
      for (const [key, { variants }] of sieve.list()) if (variants.some(isPurged)) drop(key)
    },
    flightKey(key, request) {
      const names = sieve.get(key)?.variants[0]?.names
      return names === undefined || names.length === 0 ? key : `${key}\n${variantOf(names, request)}`
    },
    shrink: sieve.shrink,
    usage: sieve.usage,
  }
}

/** Notifies bodies of `before` that no entry of `kept` uses; a revalidated entry shares its body. */
function releaseBodies(before: readonly Stored[], kept: readonly Stored[]): void {
  for (const { body } of before) if (!kept.some(one => one.body === body)) body.setStored(false)
}

function bytesOf({ fields, variant, body, publicTarget = '' }: Stored): number {
  const head = fields.reduce((sum, [name, value]) => sum + name.length + value.length, 0)
  return body.memoryBytes + head + variant.length + publicTarget.length + overheadBytes
}

/** The edge adds this field to a request whose cache rule separates visitors. The origin never gets it. */
export const variantField = 'inxt-variant'

export function variantNames(fields: readonly Field[], request: readonly Field[]): readonly string[] {
  const varied = varyNames(fields)
  const names = varied === '*' ? [] : varied
  return hasField(request, variantField) ? [...names, variantField] : names
}
