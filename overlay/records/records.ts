// The record service that the other folders use, independent of the overlay behind it.

import type { SignedRecord } from './record.ts'

export interface Records {
  /**
   * Stores a signed record of any publisher at the responsible nodes. Returns the number of nodes that
   * acknowledged it.
   */
  put(record: SignedRecord): Promise<number>
  /** Returns the valid records under the key, newest first. It never rejects because of failing peers. */
  get(key: string): Promise<SignedRecord[]>
  /**
   * Returns valid records whose key begins with `prefix`, in the order of their grid keys. Records of peers that did
   * not answer are missing.
   */
  range(prefix: string, countMax: number): Promise<SignedRecord[]>
  /** Works like `range`, for keys that begin with `first` or `last` or lie between them. */
  between(first: string, last: string, countMax: number): Promise<SignedRecord[]>
  /**
   * Publishes `value` under `key` in this peer's name and keeps it published: it is renewed after half of `ttlMs` and
   * when responsible nodes change. Resolves to the number of nodes that acknowledged the first attempt.
   */
  publish(key: string, value: Uint8Array, ttlMs: number): Promise<number>
  withdraw(key: string): Promise<number>
  /** Call it when members join or leave. */
  membersChanged(): void
  close(): void
}
