// Converts the steady clock of the protocols to the date at which records expire.
//
// The two differ when the system clock is set and after the machine slept, because a steady clock stops then.
// Timeouts must not change with the date, but expiry must: an edge that used the steady clock for expiry after
// a night's sleep would publish expired records and accept what other peers reject. Every comparison with an
// expiry therefore uses the date.

/** The date in ms since the epoch at a time of the steady clock. */
export type DateOf = (now: number) => number

/** Simulations have a single clock. */
export const oneClock: DateOf = now => now
