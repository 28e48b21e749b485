// The values of replicated-values.ts, as one edge stores them.

import { sizeText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { labelOfSpace } from './value-spaces.ts'

export interface StoredValue {
  /** Undefined for a tombstone, which is kept for a while so that no stale copy resurrects the key. */
  readonly value: Uint8Array | undefined
  /** JSON text. */
  readonly metadata: string | undefined
  /** Unix time in ms. */
  readonly expiresAt: number | undefined
  /** The higher version of a key replaces the lower one, in whichever order they arrive. */
  readonly version: number
}

export type NextValue = Omit<StoredValue, 'version'>
/** Returns undefined to change nothing. It may be called several times. */
export type Change = (current: StoredValue | undefined) => NextValue | undefined

export interface ListedKey extends Omit<StoredValue, 'value'> {
  readonly key: string
  readonly isDeleted: boolean
}

export interface KeyRange {
  readonly prefix: string
  /** Exclusive start of the range. */
  readonly after: string
  readonly countMax: number
}

/** An in-process store returns synchronously. */
type Eventual<Value> = Value | Promise<Value>

/** Every method fails with Fault net/unreachable while the store does not answer. */
export interface ValueStore {
  /** Returns deleted keys too, but no expired ones. */
  get(site: string, key: string): Eventual<StoredValue | undefined>
  /** Keeps the newer version. Fault store/full if the site has used up its share. */
  put(site: string, key: string, value: StoredValue): Eventual<void>
  /**
   * Puts a value if the key still has the version `expected`; 0 for a key without a value. Returns whether it did.
   * Fault store/full.
   */
  swap(site: string, key: string, expected: number, value: StoredValue): Eventual<boolean>
  /** Lists keys in the order of their bytes, deleted ones included. */
  list(site: string, range: KeyRange): Eventual<ListedKey[]>
  /** Returns all sites with values. */
  sites(): string[]
  close(): Eventual<void>
}

export const valueId = (site: string, key: string): string => `${site}\0${key}`

export function sizeOf({ value, metadata }: Pick<StoredValue, 'value' | 'metadata'>): number {
  return (value?.length ?? 0) + (metadata?.length ?? 0)
}

export function siteIsFull(space: string, bytesMax: number): Fault {
  return new Fault(
    'store/full',
    `the values of ${labelOfSpace(space)} would exceed ${sizeText(bytesMax)} (functions.storeBytesMax)`,
    {
      hint: 'Delete keys, let them expire, or ask the operator to raise the limit.',
    },
  )
}
