// Decides which edges of this machine a visitor may check and change.
//
// The registry cannot decide that, because anybody can register any address. The files of the edge do.

import { withoutFault } from '../../base/fault.ts'
import { readWalletAddress } from '../../registry-contract/io/wallet/wallet-file.ts'
import { openChainFor } from '../open-chain.ts'
import { edgeAccount, edgeSettings } from '../read-edge-settings.ts'
import type { DashboardOptions, OwnServer } from './dashboard-options.ts'
import type { Visitor } from './sign-in.ts'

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
    await using chain = await openChainFor(account)
    return (await chain.openWallet()).address
  }
  const own = (await readWalletAddress(account.wallet)) ?? (await unencrypted())
  return [settings['chain.owner'], own].map(one => one.toLowerCase())
}
