// Finds out whether a restored edge can get the changes after its backup from another edge.

import { edgeApi } from '../../../base/api/edge.ts'
import { withoutFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { keyAt } from '../../../base/io/pinned/dial.ts'
import type { ChainPeer } from '../../../registry-contract/built-in/blocks.ts'

/** The network as the partner last heard of it. */
interface LastState {
  readonly edges: readonly ChainPeer[]
  readonly rights: { readonly height: number }
}

/** `saved` has the edges in the backup. The restored edge may not find one that has joined or moved since. */
export async function findSurvivors(
  saved: readonly ChainPeer[],
  last: LastState | undefined,
): Promise<'none' | 'current' | 'uncertain'> {
  const states = await Promise.all(
    (last?.edges ?? saved).map(async edge => {
      if ((await keyAt(edge)) !== edge.peerKey) return 'none'
      const isKnown = saved.some(one => one.peerKey === edge.peerKey && one.address === edge.address)
      if (last === undefined || !isKnown) return 'uncertain'
      const status = await callEdge(edge, edgeApi.status).catch(withoutFault)
      return status !== undefined && status.chain.height >= last.rights.height ? 'current' : 'uncertain'
    }),
  )
  if (states.includes('current')) return 'current'
  return states.includes('uncertain') ? 'uncertain' : 'none'
}
