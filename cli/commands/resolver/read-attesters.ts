// Reads the registered edges and the daily draw from the chain for the local resolver.

import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { provenEdges } from '../../../client/edges/registry-from-edges.ts'
import type { NetworkEdge } from '../../../client/network/network-profile.ts'
import type { AttesterReader } from '../../../local-resolver/io/known-attesters.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import { createChain } from '../../../registry-contract/io/chain-endpoint.ts'
import type { Rpc } from '../../../registry-contract/io/json-rpc.ts'
import { edgesOn } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { createEndpointQuorum } from '../../../registry-contract/sync/endpoint-quorum.ts'
import { Voting } from '../../../registry-contract/sync/vote-on-answer.ts'
import { readDraw } from '../../../services/reputation/read-draw.ts'

const listsMax = 4

export function attesterReader(
  endpoints: readonly Rpc[],
  addresses: Addresses,
  ofProfile: readonly NetworkEdge[],
): AttesterReader {
  /** Without old events, the lists of several edges are joined, because one edge could leave out all honest ones. */
  const listAt = (rpc: Rpc) =>
    edgesOn(rpc, addresses).catch(async error => {
      if (!isFault(error)) throw error
      const asked = ofProfile.slice(0, listsMax).map(edge => provenEdges({ rpc, addresses, edges: [edge] }))
      const lists = (await Promise.all(asked.map(list => list.catch(withoutFault)))).filter(
        list => list !== undefined,
      )
      if (lists.length < 2) throw error
      // The last copy of an entry counts, so it has lapsed only if no list says otherwise.
      const all = lists.flat().sort((a, b) => Number(b.isLapsed ?? false) - Number(a.isLapsed ?? false))
      return [...new Map(all.map(edge => [edge.peerKey, edge])).values()]
    })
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
