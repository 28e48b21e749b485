// The edges of a visitor: those whose earnings it may collect, and those of this machine that it may check and change.

import type { RegisteredEdge } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { listEdges } from '../../client/edges/registry-from-edges.ts'
import { edgeAccount, edgeSettings } from '../../client/server/edge-settings.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { openNetworkChain } from '../../client/wallet/network-chain.ts'
import { readWalletAddress } from '../../registry-contract/io/wallet/wallet-file.ts'
import type { DashboardOptions, OwnServer } from './dashboard-options.ts'
import type { Visitor } from './sign-in.ts'

/** Returns the registered edges that the account owns, or whose server has it. Faults of the chain. */
export async function ownEdges(chain: OpenChain, account: string): Promise<readonly RegisteredEdge[]> {
  const edges = await listEdges(chain)
  return edges.filter(({ owner, operatorKey }) => [owner, operatorKey?.toLowerCase()].includes(account))
}

/** Returns the visitor's servers by their own files, because anybody can put any address into the registry. */
export async function serversOf(
  { address, isLocal }: Visitor,
  { servers = [] }: DashboardOptions,
): Promise<OwnServer[]> {
  const allowed = await Promise.all(
    servers.map(
      async server => isLocal || (await operatorsOf(server).catch(withoutFault))?.includes(address),
    ),
  )
  return servers.filter((_, i) => allowed[i])
}

/** Returns the owner of the edge and the account of its server, in lower case. */
async function operatorsOf({ options }: OwnServer): Promise<string[]> {
  const { data, settings } = await edgeSettings(options)
  const account = edgeAccount(data, settings)
  const unencrypted = async (): Promise<string> => {
    await using chain = await openNetworkChain(account)
    return (await chain.openWallet()).address
  }
  const own = (await readWalletAddress(account.wallet)) ?? (await unencrypted())
  return [settings['chain.owner'], own].map(one => one.toLowerCase())
}
