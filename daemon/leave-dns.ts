// The first step of a stop: the edge sends its visitors to the other edges, if there are any.

import { delay } from '../base/io/clock.ts'

export interface LeavingEdge {
  /** Whether DNS names another edge. */
  readonly hasOthers: () => boolean
  readonly onChange: (action: () => void) => void
  readonly leave: () => void
}

/**
 * Leaves DNS, and waits until resolvers have forgotten this edge. The last serving edge stays and does not wait: its
 * visitors have nowhere else to go.
 */
export async function leaveDns(edge: LeavingEdge, delayMs: number, hurry?: AbortSignal): Promise<void> {
  if (!edge.hasOthers()) return
  const alone = new AbortController()
  edge.onChange(() => {
    if (!edge.hasOthers()) alone.abort()
  })
  edge.leave()
  await delay(delayMs, hurry ? AbortSignal.any([hurry, alone.signal]) : alone.signal)
}
