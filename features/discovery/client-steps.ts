// Tells the removal of a member which services end with it.

import type { OpenChain } from '../../client/wallet/chain-access.ts'

export const signedServices = async (
  chain: OpenChain,
  signers: readonly string[],
  sites: readonly string[],
) => (await import('./client/signed-services.ts')).signedServices(chain, signers, sites)
