// Finds out whether a restored edge can get the changes after its backup from another edge.

import { edgeApi } from '../../../base/api/edge.ts'
import { withoutFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { keyAt } from '../../../base/io/pinned/dial.ts'
import type { ChainEdge } from '../../../registry-contract/built-in/blocks.ts'
import type { AccessList } from '../../../services/partners/backups/access-list.ts'

/** `saved` has the edges in the backup. The restored edge may not find one that has joined or moved since. */
export async function findSurvivors(
  saved: readonly ChainEdge[],
  last: AccessList | undefined,
): Promise<'none' | 'current' | 'uncertain'> {
  // The partner's list has only the first edges of a large network.
  const members = saved.filter(edge => last?.rights.members.some(one => one.account === edge.account) ?? true)
  const states = await Promise.all(
    [...members, ...(last?.edges ?? [])].map(async edge => {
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
