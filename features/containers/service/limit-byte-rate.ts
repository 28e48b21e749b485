// Spreads bytes over time, so that they stay within a rate.

/** Burst size, in milliseconds of traffic. */
const burstMs = 100

/** The returned function says how many ms to wait before `bytes` are passed on. `now` is a steady clock in ms. */
export function createPacer(bytesPerS: number): (bytes: number, now: number) => number {
  let paidUntil = Number.NEGATIVE_INFINITY
  return (bytes, now) => {
    paidUntil = Math.max(paidUntil, now - burstMs) + (1000 * bytes) / bytesPerS
    return Math.max(0, paidUntil - now)
  }
}
