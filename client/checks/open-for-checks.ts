// Opens a network for `inxt doctor` and `inxt status`. On one of its servers, they use the settings of the edge.

import { type Fault, isFault, withoutFault } from '../../base/fault.ts'
import type { Settings } from '../../config/all-settings.ts'
import { findNetwork } from '../io/find-network.ts'
import { withKnownEdges } from '../io/known-edges.ts'
import { type EdgeOptions, edgeSettings } from '../server/edge-settings.ts'
import { withUsualPaths } from '../server/usual-paths.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { openChainAt, openNetworkChain, type WalletChoice } from '../wallet/network-chain.ts'
import type { NetworkCheckOptions } from './check-network.ts'
import { chainOrFault, usualRoots } from './diagnose.ts'
import type { Viewpoint } from './zone-path.ts'

type Options = WalletChoice & Partial<EdgeOptions> & { readonly roots?: string }

/** A check reports an endpoint at its limit after three tries. Other commands wait longer. */
export const patience = { rateWaitMsMax: 4000 }

/** Faults of `findEdges`. */
export async function openForChecks(
  options: Options,
  stack: AsyncDisposableStack,
): Promise<NetworkCheckOptions> {
  const found = await findNetwork(options)
  const server = await edgeSettings(withUsualPaths({ preset: 'internet', set: [], ...options })).catch(
    withoutFault,
  )
  const viewpoint =
    server?.settings['edge.suffix'] === found.suffix
      ? viewpointOf(server.settings, options.roots)
      : { roots: options.roots?.split(',') ?? usualRoots }
  // A profile may have no endpoint, and its edges can be checked all the same.
  const chain = chainOrFault(openChainAt(found, { ...options, patience }), stack).catch(error => {
    if (isFault(error, 'input/invalid')) return error
    throw error
  })
  const [network] = await Promise.all([withKnownEdges(found, patience), chain])
  return { network, chain: await chain, viewpoint }
}

export function viewpointOf(settings: Settings, roots = settings['domains.roots']): Viewpoint {
  return { roots: roots.split(','), ownAddress: settings['edge.address'] }
}

export function tryChain(options: WalletChoice, stack: AsyncDisposableStack): Promise<OpenChain | Fault> {
  return chainOrFault(openNetworkChain(options), stack)
}
