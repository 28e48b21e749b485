// The option --edge of commands that query one edge.

import { Fault } from '../base/fault.ts'
import type { NetworkEdge } from '../client/network/network-profile.ts'

/** `wanted` is a number or an address. Throws Fault config/invalid for an unknown edge. */
export function edgeByOption(edges: readonly NetworkEdge[], wanted: string): NetworkEdge {
  const found = edges.find(({ number, address }) => `${number}` === wanted || address === wanted)
  if (found) return found
  throw new Fault('config/invalid', `--edge ${wanted}: there is no such edge`, {
    hint: `Use one of ${edges.map(({ number }) => number).join(', ')}.`,
  })
}
