// Carries the messages of the built-in chain between edges.

import { chainApi } from '../../../base/api/chain.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { askEdge } from './edge-rpc.ts'
import type { Transport } from './exchange.ts'

export const httpTransport: Transport = {
  sync: (to, body, limits) => callEdge(to, chainApi.sync, { body, ...limits }),
  forward: async (to, transaction, limits) =>
    (await askEdge(to, 'eth_sendRawTransaction', [transaction, 'forwarded'], limits)).answer,
}
