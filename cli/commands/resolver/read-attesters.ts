// Reads the registered edges and the daily draw from the chain for the local resolver.

import { Fault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { provenEdges } from '../../../client/edges/registry-from-edges.ts'
import type { NetworkEdge } from '../../../client/network/network-profile.ts'
import type { AttesterReader } from '../../../local-resolver/io/known-attesters.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import { createChain } from '../../../registry-contract/io/chain-endpoint.ts'
import type { Rpc } from '../../../registry-contract/io/json-rpc.ts'
import { createEndpointQuorum } from '../../../registry-contract/sync/endpoint-quorum.ts'
import { Voting } from '../../../registry-contract/sync/vote-on-answer.ts'
import { readDraw } from '../../../services/reputation/read-draw.ts'

const listsMin = 2

export function attesterReader(
  endpoints: readonly Rpc[],
  addresses: Addresses,
  ofProfile: readonly NetworkEdge[],
): AttesterReader {
  // One edge could leave out all honest ones.
  const listAt = (rpc: Rpc) => provenEdges({ rpc, addresses, edges: ofProfile }, listsMin)
  return {
    edges: () =>
      new Voting({ endpoints, now: realClock.now }).vote('the registered edges', async rpc =>
        (await listAt(rpc))
          .flatMap(({ peerKey, addresses: [address], dnsPort, httpPort, httpsPort, isLapsed }) =>
            address === undefined
              ? []
              : { peerKey, address, dnsPort, httpPort, httpsPort, ...(isLapsed && { isLapsed }) },
          )
          .sort((a, b) => a.peerKey.localeCompare(b.peerKey)),
      ),
    async draw(peerKeys) {
      const chain = createEndpointQuorum({ endpoints: endpoints.map(createChain), now: realClock.now })
      const head = await chain.block('latest')
      if (head === undefined) throw new Fault('chain/unreachable', 'the endpoints have no latest block')
      return readDraw(chain, addresses.contracts.EdgeRegistry.address, head.number, peerKeys)
    },
  }
}
