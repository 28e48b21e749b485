// Durations as commands and the dashboard show them.

import prettyMs from 'pretty-ms'

/** `1 hour 30 minutes`, with at most `unitCount` units. */
export const periodText = (ms: number, unitCount = 4): string =>
  prettyMs(Math.max(0, ms), { verbose: true, hideYear: true, secondsDecimalDigits: 0, unitCount })

/** `250 ms`, `12.3 s`, `2 days 3 hours`. */
export function durationText(ms: number): string {
  if (ms >= 60_000) return periodText(ms, 2)
  return prettyMs(Math.round(ms), { keepDecimalsOnWholeSeconds: true }).replace(/m?s$/, ' $&')
}

/** `3 hours ago`. */
export function agoText(at: number): string {
  const ms = Date.now() - at
  return ms < 60_000 ? 'just now' : `${periodText(ms, 1)} ago`
}
