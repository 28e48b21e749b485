// Asks each edge of a private network whether it knows a method of the chain that earlier releases lack.

import { Fault, withoutFault } from '../../base/fault.ts'
import { askEdge } from '../../registry-contract/built-in/io/edge-rpc.ts'
import { teamMethod } from '../../registry-contract/io/read-team.ts'
import { edgesOn } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import type { TeamChain } from './members.ts'

const answerMs = 5000

/** Returns addresses. `leaving` is the key of an edge that does not count. Faults of the chain. */
export async function surveyEdges({ rpc, addresses }: TeamChain, leaving?: string, method = teamMethod) {
  const [earlierEdges, silentEdges]: [string[], string[]] = [[], []]
  const edges = (await edgesOn(rpc, addresses)).filter(({ peerKey }) => peerKey !== leaving)
  const limits = { timeoutMs: answerMs, signal: new AbortController().signal }
  const asked = edges.map(async ({ peerKey, addresses: [address = ''], httpPort }) => {
    const found = await askEdge({ peerKey, address, httpPort }, method, ['latest'], limits).catch(
      withoutFault,
    )
    if (found === undefined) silentEdges.push(address)
    else if ('refusal' in found.answer) earlierEdges.push(address)
  })
  await Promise.all(asked)
  return { earlierEdges: earlierEdges.sort(), silentEdges: silentEdges.sort() }
}

/** `release` lacks `method`, and `meaning` says why that matters. Faults: edge/failed, and those of the chain. */
export async function requireUpgradedEdges(
  chain: TeamChain,
  { method, release, meaning }: Readonly<Record<'method' | 'release' | 'meaning', string>>,
): Promise<void> {
  const { earlierEdges, silentEdges } = await surveyEdges(chain, undefined, method)
  const obstacles = [
    ...earlierEdges.map(address => `${address} runs release ${release}`),
    ...silentEdges.map(address => `${address} does not answer`),
  ]
  if (obstacles.length === 0) return
  throw new Fault('edge/failed', obstacles.join(', '), {
    meaning: `${meaning} Nothing was changed.`,
    hint: 'Upgrade and start every edge. Remove one that is gone with `inxt network remove ADDRESS`.',
  })
}
