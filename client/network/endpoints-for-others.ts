// Chooses the Ethereum endpoints for a profile that others get.

import { publicEndpoints, withoutKeys } from '../../base/text/endpoint-url.ts'
import { knownChain } from '../../registry-contract/deployment/known-chains.ts'
import type { Network } from './network-profile.ts'

/** Returns the endpoints that the network's creator published, or the chain's public one. Never the user's own. */
export function publishedEndpoints({ rpc, publishedRpc, addresses }: Network): string | undefined {
  return publicEndpoints(publishedRpc ?? rpc) || knownChain(addresses?.chainId ?? 0).publicRpc
}

/** Leaves out the endpoints with a provider's key, and says so. `publicRpc` is taken as it is. */
export function endpointsForOthers(
  own: string,
  publicRpc: string | undefined,
  onWarning: ((text: string) => void) | undefined,
): string {
  if (publicRpc !== undefined) return publicRpc
  const shared = publicEndpoints(own)
  if (shared === own) return own
  const advice =
    shared === ''
      ? ' Name an endpoint for others with --public-rpc, or they add their own: inxt network add FILE --rpc URL'
      : ''
  onWarning?.(`${withoutKeys(own)} has a provider's key, so it stays out of the profile.${advice}`)
  return shared
}
