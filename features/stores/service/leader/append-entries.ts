// Appends what is larger than one entry: snapshots and streamed changes. Only a few entries are uncommitted at a time,
// so neither needs to fit into memory.

import { Fault } from '../../../../base/fault.ts'
import { type Entry, inPieces, jsonBytes, type StoreLog } from '../../../../services/key-value/store-log.ts'

/** What the leader of one epoch offers to its engine. */
export interface Leading {
  readonly log: StoreLog
  /** End of a change whose last entry is still missing. An entry of another kind would cancel the change. */
  readonly openChange: Promise<void> | undefined
  /** Does nothing once the epoch is over. */
  append(entries: readonly Omit<Entry, 'epoch'>[]): void
  /** Whether the entry is committed, and the lease is held now. */
  isConfirmed(index: number): boolean
  /** Resolves to false if the epoch ends before the entry is confirmed. */
  until(index: number): Promise<boolean>
}

export type Parts = Iterable<Uint8Array> | AsyncIterable<Uint8Array>

const uncommittedPiecesMax = 4
/** Changes of clients are sent between the parts of a snapshot, after this many. */
const partsAtOnce = 2

export const leaderChanged = (): Fault => new Fault('net/unreachable', 'the leader of the store has changed')

/**
 * Appends one change, and returns the index of its last entry, which is not confirmed yet. If `parts` throws, the
 * change has no effect. Calls must not overlap. Fault net/unreachable.
 */
export async function appendChange(leading: Leading, parts: Parts): Promise<number> {
  const { log, until } = leading
  const append = (kind: Entry['kind'], bytes: Uint8Array): number => {
    const index = log.last.index + 1
    leading.append([{ kind, bytes }])
    if (log.last.index !== index) throw leaderChanged()
    return index
  }
  let held: Uint8Array | undefined
  try {
    for await (const part of parts)
      for (const piece of inPieces(part)) {
        if (held && !(await until(append('more', held) - uncommittedPiecesMax))) throw leaderChanged()
        held = piece
      }
    return held ? append('change', held) : log.last.index
  } finally {
    if (leading.openChange !== undefined) leading.append([membersEntry(log)])
  }
}

/** Appends the values as they were after the entry `at`. Resolves to false if it was interrupted. */
export async function appendSnapshot(
  leading: Leading,
  { at, format }: { readonly at: number; readonly format: number },
  parts: Parts,
  hasEnded = (): boolean => false,
): Promise<boolean> {
  const { log, append, until } = leading
  const from = log.last.index + 1
  let [bytes, count] = [0, 0]
  for await (const part of parts)
    for (const piece of inPieces(part)) {
      while (leading.openChange !== undefined) await leading.openChange
      if (hasEnded()) return false
      append([{ kind: 'part', bytes: piece }])
      bytes += piece.length
      if (++count % partsAtOnce === 0 && !(await until(log.last.index))) return false
    }
  while (leading.openChange !== undefined) await leading.openChange
  if (hasEnded() || log.members === undefined) return false
  // The earlier list of members is dropped with the entries before the snapshot.
  append([membersEntry(log), { kind: 'snapshot', bytes: jsonBytes({ at, from, format, bytes }) }])
  return until(log.last.index)
}

const membersEntry = (log: StoreLog) => ({ kind: 'members', bytes: jsonBytes(log.members!.list) }) as const
