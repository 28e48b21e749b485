// Asks each edge of a private network whether it is newer than release 0.3.0.

import { withoutFault } from '../../base/fault.ts'
import { askEdge } from '../../registry-contract/built-in/io/edge-rpc.ts'
import { teamEventsIn, teamMethod } from '../../registry-contract/io/read-team.ts'
import { edgesOn } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import type { TeamChain } from './members.ts'

const answerMs = 5000

/** Returns addresses. `leaving` is the key of an edge that does not count. Faults of the chain. */
export async function surveyEdges({ rpc, addresses }: TeamChain, leaving?: string) {
  const [earlierEdges, silentEdges]: [string[], string[]] = [[], []]
  const edges = (await edgesOn(rpc, addresses)).filter(({ peerKey }) => peerKey !== leaving)
  const limits = { timeoutMs: answerMs, signal: new AbortController().signal }
  const asked = edges.map(async ({ peerKey, addresses: [address = ''], httpPort }) => {
    const found = await askEdge({ peerKey, address, httpPort }, teamMethod, ['latest'], limits).catch(
      withoutFault,
    )
    if (found === undefined) silentEdges.push(address)
    else if (teamEventsIn(found.answer) === undefined) earlierEdges.push(address)
  })
  await Promise.all(asked)
  return { earlierEdges: earlierEdges.sort(), silentEdges: silentEdges.sort() }
}
