// Finds out whether the edges that may bill an account are dwindling.

import { edgeApi } from '../../../base/api/edge.ts'
import { fromHex } from '../../../base/bytes.ts'
import { withoutFault } from '../../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../../base/io/edge-client.ts'
import {
  dwindling,
  type EdgeFinding,
  edgesToAsk,
  firstAnswerOf,
} from '../../../client/edges/dwindling-edges.ts'
import { peerIdOf } from '../../../overlay/peer-id.ts'
import type { OwnerAccount } from './owner-account.ts'
import { paidEdges } from './paid-edges.ts'

const hint = 'Choose edges again with `inxt account allow`.'

/** The gossip of one edge among `asked` says which are down. By default, those of the registry are asked. */
export async function paidEdgeFindings(
  { chain, state }: OwnerAccount,
  asked?: readonly EdgeEndpoint[],
): Promise<EdgeFinding[]> {
  const entries = [...(state.terms?.caps.keys() ?? [])]
  if (entries.length === 0) return []
  const [all, status] = await Promise.all([
    paidEdges(chain, state.contracts).catch(withoutFault),
    firstAnswerOf(asked ?? (await edgesToAsk(chain)), edge =>
      callEdge(edge, edgeApi.status, { timeoutMs: 2000 }),
    ),
  ])
  if (all === undefined) return []
  const alive = status?.members.filter(({ standing }) => ['alive', 'suspect'].includes(standing))
  const gone = entries.flatMap((entry): Parameters<typeof dwindling>[0]['gone'] => {
    const edge = all.find(one => one.entry === entry)
    if (edge === undefined) return [{ edge: `entry ${entry}`, why: 'left' }]
    const peer = peerIdOf(fromHex(edge.peerKey)!)
    return (alive?.some(member => member.peer === peer) ?? true) ? [] : [{ edge: edge.address, why: 'down' }]
  })
  const few = dwindling({ count: entries.length, gone }, 'the account pays')
  return few === undefined ? [] : [{ ...few, hint }]
}
