// Names and previews expire by the system clock. No block reports that they are valid again when a wrong clock returns.

import type { ClockHistory } from '../../base/clock-history.ts'

interface Names {
  names(): Iterable<{ readonly label: string }>
  lookup(label: string, date: number): unknown
}

/**
 * Returns a function to call regularly. After each jump, `onJump` gets the names that have come back. Those that now
 * seem expired are left out, because a clock must delete nothing.
 */
export function watchReturnedNames(
  registry: Names,
  clockHistory: ClockHistory,
  onJump: (labels: string[]) => void,
): () => void {
  let jumpCount = clockHistory.jumpCount()
  let date = clockHistory.date()
  return () => {
    const before = { jumpCount, date }
    jumpCount = clockHistory.jumpCount()
    date = clockHistory.date()
    if (jumpCount === before.jumpCount) return
    const labels = date < before.date ? Array.from(registry.names(), ({ label }) => label) : []
    onJump(labels.filter(label => registry.lookup(label, date) && !registry.lookup(label, before.date)))
  }
}
