// Asks the edges of a domain at the same time, without waiting long for a silent one.

import { withoutFault } from '../../base/fault.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'

export const timeoutMs = 15_000
/** How long to wait for the other edges once one has answered. */
export const graceMs = 1500

/** Runs `ask` for all edges. After the first success and `grace`, the others are aborted. Faults are ignored. */
export async function withGrace(
  edges: readonly EdgeEndpoint[],
  grace: (signal: AbortSignal) => Promise<void>,
  ask: (edge: EdgeEndpoint, signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const over = new AbortController()
  const asked = edges.map(edge => ask(edge, over.signal))
  const all = Promise.all(asked.map(one => one.catch(withoutFault)))
  const late = Promise.any(asked).then(
    () => grace(over.signal),
    () => {},
  )
  await Promise.race([all, late]).finally(() => over.abort())
  await all
}
