// Opens a network for `inxt doctor` and `inxt status`. On one of its servers, they use the settings of the edge.

import { type Fault, isFault, withoutFault } from '../base/fault.ts'
import type { NetworkCheckOptions } from '../client/checks/check-network.ts'
import { chainOrFault, usualRoots } from '../client/checks/diagnose.ts'
import { reachedAt, type Viewpoint } from '../client/checks/zone-path.ts'
import type { OpenChain } from '../client/wallet/chain-access.ts'
import type { Settings } from '../config/all-settings.ts'
import { overlayListenAddress } from '../daemon/edge-context.ts'
import { edgeUrls, isEdgeUrls, parseEdgeUrls } from '../registry-contract/built-in/edge-urls.ts'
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
  const { suffix, rpc } = await findNetwork(options)
  const server = await edgeSettings(withUsualPaths({ preset: 'internet', set: [], ...options })).catch(
    withoutFault,
  )
  const viewpoint =
    server?.settings['edge.suffix'] === suffix
      ? viewpointOf(server.settings, options.roots)
      : { roots: options.roots?.split(',') ?? usualRoots }
  const endpoints = endpointsFrom(viewpoint, rpc)
  const reached = { ...options, patience, ...(endpoints !== rpc && { rpc: endpoints }) }
  // A profile may have no endpoint, and its edges can be checked all the same.
  const chain = tryChain(reached, stack).catch(error => {
    if (isFault(error, 'input/invalid')) return error
    throw error
  })
  const [network] = await Promise.all([findEdges(reached), chain])
  return { network, chain: await chain, viewpoint }
}

export function viewpointOf(settings: Settings, roots = settings['domains.roots']): Viewpoint {
  const listening = overlayListenAddress(settings)
  const listensAt = listening === '0.0.0.0' ? '127.0.0.1' : listening
  return { roots: roots.split(','), own: { address: settings['edge.address'], listensAt } }
}

/** Returns the endpoints with the address at which this machine reaches its own edge. */
export function endpointsFrom(viewpoint: Viewpoint, rpc: string): string {
  if (!isEdgeUrls(rpc)) return rpc
  return edgeUrls(parseEdgeUrls(rpc).map(edge => ({ ...edge, address: reachedAt(viewpoint, edge.address) })))
}

export function tryChain(options: AccountOptions, stack: AsyncDisposableStack): Promise<OpenChain | Fault> {
  return chainOrFault(openChainFor(options), stack)
}
