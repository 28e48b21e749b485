// Asks the other edges of a team which restores they know of.

import { withoutFault } from '../../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { type Epoch, partnerApi } from '../api.ts'

/** A silent server delays a start by this time. */
export const epochTimeoutMs = 2000

/** Returns the epochs of the edge with `peerKey`, unverified. */
export async function askForEpochs(edges: readonly EdgeEndpoint[], peerKey: string): Promise<Epoch[]> {
  const call = { body: { peerKeys: [peerKey] }, timeoutMs: epochTimeoutMs }
  const answers = edges.map(({ address, httpPort }) =>
    callEdge({ address, httpPort, isFromOutside: true }, partnerApi.epochs, call).catch(withoutFault),
  )
  return (await Promise.all(answers)).flatMap(answer => answer?.epochs ?? [])
}
