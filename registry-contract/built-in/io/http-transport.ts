// Carries the messages of the built-in chain between edges.

import { chainApi } from '../../../base/api/chain.ts'
import { callEdge, type EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { keyAt } from '../../../base/io/pinned/dial.ts'
import { askEdge } from './edge-rpc.ts'
import type { Transport } from './exchange.ts'

export const httpTransport: Transport = {
  sync: async (to: EdgeEndpoint, body, limits) =>
    callEdge({ ...to, peerKey: to.peerKey ?? (await keyAt(to)) }, chainApi.sync, {
      body,
      ...limits,
    }),
  forward: async (to, transaction, limits) =>
    (await askEdge(to, 'eth_sendRawTransaction', [transaction, 'forwarded'], limits)).answer,
}
