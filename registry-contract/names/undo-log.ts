// The last blocks with their undo data: determines how deep a reorganisation can be undone exactly.
//
// The oldest entry, the floor, cannot be undone itself: it is the block to which a complete rewind returns. As long
// as nothing has been dropped there is no floor, and a rewind can go back to before the first block.

import type { Undo } from './registry-state.ts'

export interface BlockRef {
  readonly number: number
  readonly hash: string
}

export interface PlainUndoLog {
  readonly floor: BlockRef | null
  readonly entries: readonly { readonly block: BlockRef; readonly undo: Undo }[]
}

export interface UndoLog {
  push(block: BlockRef, undo: Undo): void
  /** Removes every block above `number` and returns their undo data, newest first; undefined below the floor. */
  rewindTo(number: number): Undo[] | undefined
  head(): BlockRef | undefined
  /** Returns the newest block first, and the floor last. */
  known(): BlockRef[]
  plain(): PlainUndoLog
}

export function createUndoLog(depthMax: number, from: PlainUndoLog = { floor: null, entries: [] }): UndoLog {
  const entries = [...from.entries]
  let floor = from.floor
  const head = (): BlockRef | undefined => entries.at(-1)?.block ?? floor ?? undefined
  return {
    head,
    push(block, undo) {
      entries.push({ block, undo })
      while (entries.length > 0 && entries[0]!.block.number <= block.number - depthMax) {
        floor = entries.shift()!.block
      }
    },
    rewindTo(number) {
      if (floor && number < floor.number) return undefined
      const undos: Undo[] = []
      while (entries.length > 0 && entries.at(-1)!.block.number > number) undos.push(entries.pop()!.undo)
      return undos
    },
    known: () => [...entries.map(entry => entry.block).reverse(), ...(floor ? [floor] : [])],
    plain: () => ({ floor, entries: [...entries] }),
  }
}
