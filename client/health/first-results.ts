// Waits for the first results of checks that a command has just set.

import { withoutFault } from '../../base/fault.ts'
import { poll } from '../../base/io/poll.ts'
import type { TargetHealth } from '../../services/health/api/health.ts'

/** Edges notice a new target within a second or two. */
const appearMs = 3000
/** A server that hangs needs two timeouts. */
const resultMs = 20_000

/** Returns what is known when the time is over, and nothing if `read` fails: the change itself has succeeded. */
export async function awaitFirstResults(
  read: () => Promise<readonly TargetHealth[]>,
): Promise<readonly TargetHealth[]> {
  const startedAt = performance.now()
  let known: readonly TargetHealth[] = []
  await poll({ withinMs: resultMs, pauseMs: 200, pauseMsMax: 1000 }, async () => {
    const found = await read().catch(withoutFault)
    if (found === undefined) return true
    known = found
    if (found.length === 0) return performance.now() >= startedAt + appearMs
    return !found.some(({ isPending }) => isPending)
  })
  return known
}
