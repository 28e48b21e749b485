// Waits until edges enforce a change of who may use a name: another owner, deploy key or scope.

import { edgeApi } from '../../base/api/edge.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { ownEdgeAddress } from '../../base/io/own-edge.ts'
import { poll } from '../../base/io/poll.ts'
import { edgesInRegistry } from '../edges/registry-from-edges.ts'
import type { Steps } from '../operations/progress.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

const pollMs = 200
const timeoutMs = 3000
const failuresMax = 2

/** Returns the addresses of the edges that do not answer, or have not applied the block at the deadline. */
export async function awaitAccessChange(
  edges: readonly EdgeEndpoint[],
  block: number,
  deadlineMs = 120_000,
): Promise<string[]> {
  const confirms = async (edge: EdgeEndpoint): Promise<boolean> => {
    let failures = 0
    const outcome = await poll({ withinMs: deadlineMs, pauseMs: pollMs }, async () => {
      const chain = (await callEdge(edge, edgeApi.status, { timeoutMs }).catch(withoutFault))?.chain
      failures = chain === undefined ? failures + 1 : 0
      if (failures === failuresMax || chain?.isOld) return 'failed'
      if (chain === undefined) return false
      // An edge whose endpoints lag refuses all credentials, and will not read the block soon.
      if (chain.namesFrom !== undefined) return 'failed'
      return Math.min(chain.height, chain.rulesHeight) >= block && 'applied'
    })
    return outcome === 'applied'
  }
  const confirmed = await Promise.all(edges.map(confirms))
  return edges.filter((_, i) => !confirmed[i]).map(({ address }) => address)
}

export interface AppliedChange {
  readonly block: number
  /** Addresses of edges that may apply the old rights until they have read the block. */
  readonly unconfirmedEdges: readonly string[]
}

/** Waits for all registered edges. The transaction cannot be undone, so a late edge is no error. */
export async function confirmAtEdges(
  chain: OpenChain,
  block: number,
  steps: Steps,
  ownPeerKey?: string,
): Promise<AppliedChange> {
  const listed = (await edgesInRegistry(chain).catch(withoutFault)) ?? chain.edges
  // After a restore, the registry may still have the former address of this server.
  const address = ownPeerKey && ownEdgeAddress()
  const edges = listed.map(edge => (address && edge.peerKey === ownPeerKey ? { ...edge, address } : edge))
  if (edges.length === 0) return { block, unconfirmedEdges: [] }
  const confirming = steps.step('the edges apply the change', async rename => {
    const late = await awaitAccessChange(edges, block)
    if (late.length === edges.length) {
      rename('the change is recorded, but no edge has confirmed it yet')
      throw new Fault('net/unreachable', 'no edge has confirmed the change')
    }
    rename(`${edges.length - late.length} of ${edges.length} edges have applied the change`)
    return late
  })
  const late = await confirming.catch(withoutFault)
  return { block, unconfirmedEdges: late ?? edges.map(({ address }) => address) }
}
