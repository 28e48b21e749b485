// Finds the live version of a site. If the site follows a source on IPFS, only the edges know it.

import { Fault, withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { followedSource } from '../../content/ipfs/content-path.ts'
import { type FollowingState, followingApi } from '../../services/content/api/following.ts'
import { agreedVersion } from '../../services/content/io/agreed-version.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { cidOf } from './point-name.ts'

export interface EdgeState extends FollowingState {
  readonly address: string
}

/** Returns the CID of a contenthash, which edges know if it names a source. Fault publish/conflict. */
export async function liveVersion(
  edges: readonly NetworkEdge[],
  name: string,
  contenthash: string,
): Promise<string | undefined> {
  const source = followedSource(contenthash)
  if (source === undefined) return cidOf(contenthash)
  const root = await agreedVersion(edges, name, source)
  const states = root === undefined ? await readStates(edges, name) : []
  if (root !== undefined || (states.length > 0 && states.every(state => state.root === null))) return root
  throw new Fault('publish/conflict', `the edges do not agree on the version of ${name}`, {
    meaning: 'Its source may have a new version at this moment.',
    hint: `\`inxt follow ${name}\` shows the version of each edge. Try again in a minute.`,
  })
}

/** Edges that do not answer are left out. */
export async function readStates(
  edges: readonly NetworkEdge[],
  name: string,
  source?: string,
): Promise<EdgeState[]> {
  const call = { params: { name }, query: { source }, timeoutMs: 5000 }
  const states = await Promise.all(
    edges.map(edge => callEdge(edge, followingApi.state, call).catch(withoutFault)),
  )
  return states.flatMap((state, i) => (state === undefined ? [] : [{ ...state, address: edges[i]!.address }]))
}
