// The cost of assigning roots to edges when an edge leaves.

import { AssignedRoots } from '../../content/replication/assigned-roots.ts'

export type AssignmentGrowth = {
  /** Roots assigned to one edge. */
  readonly assigned: number
  /** Time to recompute the assignment after one edge has left. */
  readonly changeMs: number
}

/** `now` returns milliseconds; the result depends on the machine. */
export function simulateAssignment(
  edgeCount: number,
  names: number,
  replicas: number,
  now: () => number,
): AssignmentGrowth {
  const roots = Array.from({ length: names }, (_, i) => `root ${i}`)
  const edges = Array.from({ length: edgeCount }, (_, i) => `edge ${i}`)
  const assigned = new AssignedRoots({ self: edges[0]!, replicas, all: roots })
  for (const _ of assigned.setEdges(edges));
  const startedAt = now()
  for (const _ of assigned.setEdges(edges.slice(0, -1)));
  return { assigned: assigned.roots.size, changeMs: now() - startedAt }
}
