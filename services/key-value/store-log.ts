// The copy of a store at one edge: a log of its changes, with snapshots among them.
//
//   members    JSON: the edges that vote from here on. Each epoch begins with such an entry.
//   change     changes of values, in the format of the last snapshot; `more` entries before it belong to it
//   part       a piece of a snapshot
//   snapshot   JSON: the parts since `from` are the values after the entry `at`
//
// Snapshots travel as entries, so an edge that is far behind needs nothing but the log of the leader. Once a snapshot
// is committed, each edge drops the entries up to `at`.

import * as v from 'valibot'
import { isFault } from '../../base/fault.ts'
import { type Infer, wholeNumber } from '../../base/schema.ts'
import type { Position, Vote } from '../lease.ts'

export const entryKinds = ['members', 'more', 'change', 'part', 'snapshot'] as const

export interface Entry {
  readonly epoch: number
  readonly kind: (typeof entryKinds)[number]
  readonly bytes: Uint8Array
}

export const entryBytesMax = 256 * 1024
const changesAtOnce = 200
/** Format of the embedded store. Any other value is an engine's RDB version. */
export const embeddedFormat = 0

const peer = v.pipe(v.string(), v.maxLength(100))
export const peerList = v.pipe(v.array(peer), v.minLength(1), v.maxLength(9))
export const snapshotEntry = v.object({
  at: wholeNumber,
  from: wholeNumber,
  format: wholeNumber,
  bytes: wholeNumber,
})
export type Snapshot = Infer<typeof snapshotEntry>

/** A store that was recovered has a higher generation than the one that it replaces. */
export const storeId = v.object({ generation: wholeNumber, foundedAt: wholeNumber, nonce: wholeNumber })
export type StoreId = Infer<typeof storeId>

/** A store's members as of a log index. With index 0, merely a list of edges to ask. */
export const pointer = v.object({
  id: storeId,
  index: wholeNumber,
  members: peerList,
  /** Edge that should lead the store; see `homeOf`. */
  home: v.optional(peer),
  /** When the owner named the home. The latest choice wins, whatever the index. */
  namedAt: v.optional(wholeNumber),
})
export type Pointer = Infer<typeof pointer>

/** Returns a positive number if the store `a` replaces the store `b`, and 0 for the same store. */
export const compareIds = (a: StoreId, b: StoreId): number =>
  a.generation - b.generation || b.foundedAt - a.foundedAt || a.nonce - b.nonce

export const isNewer = (a: Pointer, b: Pointer | undefined): boolean =>
  a.index > 0 && (b === undefined || b.index === 0 || (compareIds(a.id, b.id) || a.index - b.index) > 0)

export interface CopyState {
  readonly id: StoreId
  readonly vote: Vote
  /** Whether the copy has ever had all committed entries, so that its votes count. */
  readonly isVoter: boolean
}

/** All methods that write throw Fault store/full if the disk refuses, and then change nothing. */
export interface StoreLog {
  readonly pointer: Pointer | undefined
  /** Undefined while this edge has no copy. */
  readonly state: CopyState | undefined
  readonly first: number
  /** Position of the last entry. In an empty log, its index is `first - 1`. */
  readonly last: Position
  readonly bytes: number
  /** Whether the last write to the disk failed. */
  readonly isFull: boolean
  /** Latest membership entry, committed or not. The same holds for `snapshot`. */
  readonly members: { readonly index: number; readonly list: readonly string[] } | undefined
  readonly snapshot: (Snapshot & { readonly index: number }) | undefined
  /** Pointers and states survive a power cut. Entries do so after `StoreLogs.flush`. */
  setPointer(pointer: Pointer | undefined): void
  setState(state: CopyState): void
  epochAt(index: number): number | undefined
  kindAt(index: number): Entry['kind'] | undefined
  /** Returns the entries from `from` on: at least one if there is one, and about `entryBytesMax` at most. */
  read(from: number, to?: number): Entry[]
  /** Replaces the entries from `from` on. With `isStart`, the log begins there. */
  write(from: number, entries: readonly Entry[], isStart?: boolean): void
  dropUpTo(index: number): void
  /** Removes the copy, and keeps the pointer. */
  erase(): void
}

export interface StoreLogs {
  /** Returns the spaces that have a pointer or a copy. */
  spaces(): string[]
  /** Returns the same object for each call. */
  of(space: string): StoreLog
  /** Resolves when all entries so far are on the disk. Calls end in their order. Fault net/unreachable. */
  flush(): Promise<void>
  /** Whether this process created the file, which then cannot be a restored backup. */
  readonly isNew: boolean
  /** Whether the file is being replaced after damage. Logs then throw Faults or are out of date. */
  isSalvaging(): boolean
  onSalvage(listener: () => void): void
  /** Whether damage may have cost this edge its copy, so that the store must not be created anew. */
  hasLost(space: string): boolean
}

export const jsonBytes = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value))

/** Returns false for a log that is still being received: it begins after its last snapshot, or has none. */
export const isComplete = ({ snapshot, first, members }: StoreLog): boolean =>
  members !== undefined && snapshot !== undefined && snapshot.at >= first - 1

export function inPieces(bytes: Uint8Array): Uint8Array[] {
  return Array.from({ length: Math.ceil(bytes.length / entryBytesMax) }, (_, i) =>
    bytes.subarray(i * entryBytesMax, (i + 1) * entryBytesMax),
  )
}

/** Yields the last snapshot of a complete log, and then the changes since, up to the entry `to`. */
export function* contentOf(log: StoreLog, to?: number): Generator<Uint8Array> {
  const { at, from, index } = log.snapshot!
  // A large transaction can lie between two parts. Reading it would block the thread, and fill the memory.
  for (let next = from; next <= index; next++)
    if (log.kindAt(next) === 'part') for (const { bytes } of entriesOf(log, next, next)) yield bytes
  yield* changesOf(log, at + 1, to ?? log.last.index)
}

/** Yields the pieces of the changes that are complete within a range of entries. */
export function* changesOf(log: StoreLog, from: number, to: number): Generator<Uint8Array> {
  for (let index = from; index <= to;) {
    // A leader that died in the middle of a change has left pieces before the next epoch.
    let [end, next] = [index - 1, index]
    for (; next <= to && end < index + changesAtOnce; next++) {
      const kind = log.kindAt(next)
      if (kind === 'change') end = next
      else if (kind !== 'more') break
    }
    for (const { bytes } of entriesOf(log, index, end)) yield bytes
    index = Math.max(next, index + 1)
  }
}

function* entriesOf(log: StoreLog, from: number, to: number): Generator<Entry> {
  for (let index = from; index <= to;) {
    const entries = log.read(index, to)
    if (entries.length === 0) return
    index += entries.length
    yield* entries
  }
}

/** Returns false if the disk refuses the write. */
export function isWritten(write: () => void): boolean {
  try {
    write()
    return true
  } catch (error) {
    if (isFault(error)) return false
    throw error
  }
}

/** Redis and Valkey share the RDB versions up to this one, and have numbered theirs independently since. */
export const sharedFormatMax = 11

export const valkeyFormatMin = 80

/** Whether an edge whose engine writes the format `own` can lead a store. */
export function canRead(own: number, format: number): boolean {
  const isSameFamily = format <= sharedFormatMax || own >= valkeyFormatMin === format >= valkeyFormatMin
  return format === embeddedFormat || (own >= format && isSameFamily)
}

export const storesFile = 'stores.sqlite'
