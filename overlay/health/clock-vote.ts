// Decides whether this machine's clock is wrong, from the times that other edges report.
//
// This clock has a vote too, so it is wrong only if most of all clocks differ from it in the same direction. One edge
// with a wrong clock therefore never makes another one withdraw. A tie, as between two edges, is decided by what the
// edges know of their clocks, and otherwise goes to the side that is nearer to the time of the chain's newest block.
// That time cannot decide alone, because an idle chain's is old. It comes last, because a sequencer with a wrong clock
// writes it.

/** Grants, records and messages between edges tolerate at least twice this difference. */
export const clockToleranceMs = 30_000

export interface TieEvidence {
  /** Whether the local clock was stepped and has disagreed with another one ever since. */
  readonly hasJumped?: boolean
  /** All edges that disagree have withdrawn because of their clocks. */
  readonly areOthersWrong?: boolean
  /** The last vote found this clock wrong. */
  readonly wasWrong?: boolean
  /** How far the clock is ahead of the newest block. */
  readonly chainOffsetMs?: number | undefined
}

/**
 * `offsetsMs` say by how much this clock is ahead of each other one.
 * Returns by how much this clock is ahead (negative if behind), 0 if it is right, and 'tie' if the chain is needed.
 */
export function clockErrorMs(offsetsMs: readonly number[], evidence: TieEvidence = {}): number | 'tie' {
  const ahead = offsetsMs.filter(ms => ms > clockToleranceMs)
  const behind = offsetsMs.filter(ms => ms < -clockToleranceMs)
  const against = (ahead.length > behind.length ? ahead : behind).toSorted((a, b) => a - b)
  const votes = offsetsMs.length + 1
  if (2 * against.length < votes) return 0
  const errorMs = against[against.length >> 1]!
  if (2 * against.length > votes) return errorMs
  const { hasJumped, areOthersWrong, wasWrong, chainOffsetMs } = evidence
  if (hasJumped) return errorMs
  if (areOthersWrong) return 0
  if (wasWrong) return errorMs
  if (chainOffsetMs === undefined) return 'tie'
  return Math.abs(chainOffsetMs - errorMs) < Math.abs(chainOffsetMs) ? errorMs : 0
}

export function clockJumpText(byMs: number): string {
  const minutes = Math.round(Math.abs(byMs) / 60_000)
  const hours = Math.round(minutes / 60)
  const size =
    minutes < 120 ? `${minutes} minutes` : hours < 48 ? `${hours} hours` : `${Math.round(hours / 24)} days`
  return `the clock has jumped ${size} ${byMs > 0 ? 'ahead' : 'back'}`
}

export function clockErrorText(errorMs: number): string {
  const direction = errorMs > 0 ? 'ahead of' : 'behind'
  return `the clock is ${Math.round(Math.abs(errorMs) / 1000)} s ${direction} the clocks of other edges`
}
