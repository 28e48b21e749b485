// `inxt dashboard`: a page with the edges of a network, on this machine or as a site of the network.

import { randomBytes } from 'node:crypto'
import { parseListenAddress } from '../../base/io/listen-address.ts'
import { addressesOf } from '../../client/network-profile.ts'
import { shutdownSignal } from '../../daemon/io/shutdown-signal.ts'
import { startDashboard } from '../dashboard/start.ts'
import { endpointsForOthers } from '../endpoints-for-others.ts'
import { findEdges, type NetworkOptions } from '../open-chain.ts'
import { createTerminal } from '../terminal.ts'

interface DashboardOptions extends NetworkOptions {
  listen: string
  export?: string
  publicRpc?: string
}

export async function dashboard(options: DashboardOptions): Promise<void> {
  // A wrong network is an error of the command, not of the page.
  const network = await findEdges(options)
  if (options.export !== undefined) {
    const { exportDashboard } = await import('../dashboard/export-as-site.ts')
    const rpc = endpointsForOthers(network.rpc, options.publicRpc)
    await exportDashboard(options.export, { ...network, rpc, addresses: await addressesOf(network) })
    return createTerminal().line(`\n  publish it with: inxt publish ${options.export} dashboard\n`)
  }
  const at = parseListenAddress('--listen', options.listen, 5390)
  const signInCode = randomBytes(16).toString('base64url')
  const server = await startDashboard(at, () => findEdges(options), { ...options, signInCode })
  const query = network.addresses?.builtIn ? `?code=${signInCode}` : ''
  createTerminal().line(`\n  http://${at.address}:${server.port}/${query}\n\n  Ctrl-C stops the dashboard.\n`)
  await shutdownSignal()
  await server.close(0)
}
