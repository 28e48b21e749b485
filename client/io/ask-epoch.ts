// Asks a server for the number that its restore gave to it (docs/design/backups.md).

import { callEdge } from '../../base/io/edge-client.ts'
import type { ChainPeer } from '../../registry-contract/built-in/blocks.ts'

/** Returns 0 for a server that was never restored. Faults: net/*, edge/failed. */
export async function askEpoch(edge: ChainPeer): Promise<number> {
  // Hardly any command needs these routes.
  const { partnerApi } = await import('../../services/partners/api.ts')
  const call = { body: { peerKeys: [edge.peerKey] }, waitsIfLimited: true }
  return (await callEdge(edge, partnerApi.epochs, call)).epochs[0]?.number ?? 0
}
