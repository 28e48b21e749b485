// `inxt dashboard`: a page with your sites and the edges of a network, on this machine or as a site of the network.

import { randomBytes } from 'node:crypto'
import { withoutFault } from '../../base/fault.ts'
import { parseListenAddress } from '../../base/io/listen-address.ts'
import { shutdownSignal } from '../../base/io/shutdown-signal.ts'
import { requireRoots } from '../../client/domains/domain-lookup.ts'
import { findEdges, type NetworkOptions } from '../../client/io/find-network.ts'
import { endpointsForOthers } from '../../client/network/endpoints-for-others.ts'
import { addressesOf } from '../../client/network/network-profile.ts'
import { edgeSettings } from '../../client/server/edge-settings.ts'
import { withUsualPaths } from '../../client/server/usual-paths.ts'
import { startDashboard } from '../../dashboard/server/start.ts'
import { promptFor } from '../open-chain.ts'
import { createTerminal, printWarning } from '../terminal.ts'

interface DashboardCommandOptions extends NetworkOptions {
  listen: string
  roots?: string
  export?: string
  publicRpc?: string
}

export async function dashboard(options: DashboardCommandOptions): Promise<void> {
  // A wrong network is an error of the command, not of the page.
  const network = await findEdges(options)
  if (options.export !== undefined) {
    const { exportDashboard } = await import('../../dashboard/server/export-as-site.ts')
    const rpc = endpointsForOthers(network.rpc, options.publicRpc, printWarning)
    await exportDashboard(options.export, { ...network, rpc, addresses: await addressesOf(network) })
    return createTerminal().line(`\n  publish it with: inxt publish ${options.export} dashboard\n`)
  }
  const at = parseListenAddress('--listen', options.listen, 5390)
  const signInCode = randomBytes(16).toString('base64url')
  requireRoots(options.roots)
  const own = await edgeOfMachine(options, network.suffix)
  const server = await startDashboard(at, () => findEdges(options), {
    ...options,
    askPassphrase: promptFor(options),
    signInCode,
    roots: options.roots ?? own?.roots,
    servers: own ? [own] : [],
  })
  const query = network.addresses?.builtIn ? `?code=${signInCode}` : ''
  createTerminal().line(`\n  http://${at.address}:${server.port}/${query}\n\n  Ctrl-C stops the dashboard.\n`)
  await shutdownSignal()
  await server.close(0)
}

/** Returns the edge in --data or the service of this machine, if it belongs to the network. */
async function edgeOfMachine({ data }: NetworkOptions, suffix: string) {
  const options = withUsualPaths({ ...(data !== undefined && { data }), preset: 'internet', set: [] })
  const { settings } = (await edgeSettings(options).catch(withoutFault)) ?? {}
  if (settings?.['edge.suffix'] !== suffix) return undefined
  const check = async () => (await import('./edge/check-server.ts')).checkServer(options)
  return { address: settings['edge.address'], options, check, roots: settings['domains.roots'] }
}
