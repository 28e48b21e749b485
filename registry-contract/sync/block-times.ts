// When to request the next block, so that a provider's daily allowance lasts the day.
//
// Ethereum has a block every 12 s, or a multiple of that when slots stay empty. An endpoint that is polled every 2 s
// answers five times in six with the block that is known. Once the recent blocks show such a rhythm, the next request
// is sent when the next block is due. Development chains have no rhythm and are polled, half as often after a minute
// without a block.

import type { Header } from './parse-answers.ts'

/** Blocks that must fit the rhythm. */
const samples = 8
/** Shorter slots are polled. */
const slotMsMin = 4_000
/** Delay from the start of a slot until endpoints have its block. Validators vote after a third of the slot. */
const propagationMs = 4_500
/** Polls for a block that is late. */
const latePolls = 2
const quietMs = 60_000

export interface BlockTimes {
  /** Call it with each newest block. */
  note(block: Pick<Header, 'number' | 'minedAt'>): void
  /** Returns the pause until the next request, which is at least `pollMs`. `date` is by the wall clock. */
  pauseMs(date: number, pollMs: number): number
}

export function createBlockTimes(): BlockTimes {
  let last: Pick<Header, 'number' | 'minedAt'> | undefined
  const gaps: number[] = []
  return {
    note(block) {
      if (block.number === last?.number) return
      if (last !== undefined && block.number > last.number) {
        gaps.push((block.minedAt - last.minedAt) / (block.number - last.number))
        if (gaps.length > samples) gaps.shift()
      }
      last = block
    },
    pauseMs(date, pollMs) {
      const slotMs = Math.min(...gaps)
      const isRegular =
        gaps.length === samples && slotMs >= slotMsMin && gaps.every(gap => gap % slotMs === 0)
      if (last === undefined) return pollMs
      if (!isRegular) return date - last.minedAt > quietMs ? 2 * pollMs : pollMs
      // With a wrong system clock this is at most one slot too late.
      const lateMs = date - (last.minedAt + slotMs + propagationMs)
      // A block that is this late does not come: the next one is due a slot later.
      const dueMs = lateMs < latePolls * pollMs ? -lateMs : slotMs - (lateMs % slotMs)
      return Math.max(pollMs, Math.min(dueMs, slotMs))
    },
  }
}
