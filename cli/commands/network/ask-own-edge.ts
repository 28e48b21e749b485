// Requests that only the operator of an edge may make, who proves that with the edge's own key.

import type { Envelope } from '../../../base/api/chain.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import type { EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { identityIn } from '../../../client/io/edge-identity.ts'
import { type OwnEdgeOptions, ownSettings } from '../../../client/server/own-settings.ts'
import { ownEndpoint } from '../../../config/listen-addresses.ts'
import { isEdgeUrls } from '../../../registry-contract/built-in/edge-urls.ts'
import { sealEnvelope } from '../../../registry-contract/built-in/signatures.ts'
import { movedHint, ownAddresses } from '../edge/own-addresses.ts'

/** Signs a message with the key of this server's edge, and lets `send` take it to that edge. Throws Faults. */
export async function askOwnEdge<T>(
  options: OwnEdgeOptions,
  purpose: 'take-over' | 'repair',
  message: object,
  send: (own: EdgeEndpoint, request: { body: Envelope; timeoutMs: number }) => Promise<T>,
): Promise<T> {
  const { data, settings } = await ownSettings(options)
  if (!isEdgeUrls(settings['chain.rpc']))
    throw new Fault('input/invalid', `${settings['edge.suffix']} is an open network, which has no sequencer`)
  const body = sealEnvelope((await identityIn(data)).key, purpose, { at: Date.now(), ...message })
  const own = ownEndpoint(settings)
  if (!/^(127|0)\./.test(own.address) && !ownAddresses().includes(own.address))
    throw new Fault('config/invalid', `this machine does not have the address ${own.address}`, {
      hint: movedHint,
    })
  return send(own, { body, timeoutMs: 120_000 }).catch(error => {
    if (!isFault(error, 'net/unreachable')) throw error
    throw new Fault(error.code, error.message, {
      hint: 'The edge of this server must be running. Then try again.',
    })
  })
}
