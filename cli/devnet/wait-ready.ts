// A devnet is ready when every edge knows every other edge, because DNS answers then name all of them.

import { Fault } from '../../base/fault.ts'
import { poll } from '../../base/io/poll.ts'
import type { NetworkEdge } from '../../client/network-profile.ts'
import { type EdgeReport, edgeReports } from '../../client/status.ts'

const deadlineMs = 20_000
const pollMs = 100

/** Throws Fault net/unreachable if some edges do not find all others in time. */
export async function awaitMembership(edges: readonly NetworkEdge[]): Promise<void> {
  let incomplete: EdgeReport[] = []
  const isComplete = await poll({ withinMs: deadlineMs, pauseMs: pollMs }, async () => {
    incomplete = (await edgeReports({ edges })).filter(
      ({ status }) => (status?.serving.length ?? 0) < edges.length,
    )
    return incomplete.length === 0
  })
  if (isComplete) return
  const names = incomplete.map(({ edge }) => edge.address).join(', ')
  throw new Fault(
    'net/unreachable',
    `after ${deadlineMs / 1000} s these edges do not know all others: ${names}`,
  )
}
