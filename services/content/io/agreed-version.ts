// Asks edges which version of a followed source they serve. No proof exists for that, so a majority decides.

import { withoutFault } from '../../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { followingApi } from '../api/following.ts'

export const votersMax = 5
const timeoutMs = 3000

/** Returns the version of most edges that have one. One edge alone decides only if there is no other. */
export async function agreedVersion(
  edges: readonly EdgeEndpoint[],
  name: string,
  source: string,
): Promise<string | undefined> {
  const voters = edges.slice(0, votersMax)
  const call = { params: { name }, query: { source }, timeoutMs }
  const states = await Promise.all(
    voters.map(edge => callEdge(edge, followingApi.state, call).catch(withoutFault)),
  )
  const roots = states.flatMap(state => state?.root ?? [])
  const needed = Math.max(Math.floor(roots.length / 2) + 1, Math.min(2, voters.length))
  return roots.find(root => roots.filter(other => other === root).length >= needed)
}
