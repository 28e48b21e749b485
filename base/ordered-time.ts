// Signed changes are ordered by a time that works like a Lamport clock: a signer takes its own clock, or the time of
// the change that it replaces plus one if that is later. So a wrong clock can put a time into the future, but can
// never keep a later change from winning.

/** The limit moves with the clock, so that no signer can take the last time and block the others. */
const aheadMsMax = 100 * 365 * 86_400_000

export const isPlausibleTime = (at: number, now: number): boolean => at <= now + aheadMsMax

/** Returns the time for a change that replaces others. Their times may come from edges, and so may be absurd. */
export function timeAfter(replaced: readonly number[], now: number): number {
  return Math.max(now, ...replaced.map(at => at + 1).filter(at => isPlausibleTime(at, now)))
}
