// Opens a network for `inxt doctor` and `inxt status`. On one of its servers, they use the settings of the edge.

import { type Fault, isFault, withoutFault } from '../base/fault.ts'
import type { NetworkCheckOptions } from '../client/checks/check-network.ts'
import { chainOrFault, usualRoots } from '../client/checks/diagnose.ts'
import type { Viewpoint } from '../client/checks/zone-path.ts'
import type { OpenChain } from '../client/wallet/chain-access.ts'
import type { Settings } from '../config/all-settings.ts'
import { withUsualPaths } from './commands/edge/settings-file.ts'
import {
  type AccountOptions,
  findEdges,
  findNetwork,
  type NetworkOptions,
  openChainFor,
} from './open-chain.ts'
import { type EdgeOptions, edgeSettings } from './read-edge-settings.ts'

type Options = NetworkOptions & Partial<EdgeOptions> & { readonly roots?: string }

/** A check reports an endpoint at its limit after three tries. Other commands wait longer. */
export const patience = { rateWaitMsMax: 4000 }

/** Faults of `findEdges`. */
export async function openForChecks(
  options: Options,
  stack: AsyncDisposableStack,
): Promise<NetworkCheckOptions> {
  const { suffix } = await findNetwork(options)
  const server = await edgeSettings(withUsualPaths({ preset: 'internet', set: [], ...options })).catch(
    withoutFault,
  )
  const viewpoint =
    server?.settings['edge.suffix'] === suffix
      ? viewpointOf(server.settings, options.roots)
      : { roots: options.roots?.split(',') ?? usualRoots }
  const reached = { ...options, patience }
  // A profile may have no endpoint, and its edges can be checked all the same.
  const chain = tryChain(reached, stack).catch(error => {
    if (isFault(error, 'input/invalid')) return error
    throw error
  })
  const [network] = await Promise.all([findEdges(reached), chain])
  return { network, chain: await chain, viewpoint }
}

export function viewpointOf(settings: Settings, roots = settings['domains.roots']): Viewpoint {
  return { roots: roots.split(','), ownAddress: settings['edge.address'] }
}

export function tryChain(options: AccountOptions, stack: AsyncDisposableStack): Promise<OpenChain | Fault> {
  return chainOrFault(openChainFor(options), stack)
}
