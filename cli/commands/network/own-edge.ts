// The edge of this server, for the commands with which its operator governs a private network.

import { Fault } from '../../../base/fault.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { Members } from '../../../registry-contract/built-in/io/members.ts'
import { edgesOn } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import type { Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import { openChainFor } from '../../open-chain.ts'
import { edgeAccount, edgeSettings } from '../../read-edge-settings.ts'
import { withUsualPaths } from '../edge/settings-file.ts'

export interface OwnEdgeOptions {
  data?: string
  config?: string
  json: boolean
}

export interface OwnEdge {
  readonly settings: Settings
  readonly chain: OpenChain
  readonly wallet: Wallet
  readonly members: Members
}

/** Faults: input/invalid on a machine without an edge, config/*. */
export function ownSettings(options: OwnEdgeOptions): ReturnType<typeof edgeSettings> {
  const found = withUsualPaths({ ...options, preset: 'internet', set: [] })
  if (found.config !== undefined) return edgeSettings(found)
  throw new Fault(
    'input/invalid',
    `there is no edge ${found.data ? `in ${found.data}` : 'on this machine'}`,
    {
      meaning: 'This command runs on a server of a private network.',
      hint: 'Run it there with sudo. If the edge is not the service, add --data with its folder.',
    },
  )
}

/** Calls `action` if this server is the sequencer. Faults: access/denied, chain/*, and those of `ownSettings`. */
export async function asSequencer<T>(
  options: OwnEdgeOptions,
  action: (edge: OwnEdge) => Promise<T>,
): Promise<T> {
  const { data, settings } = await ownSettings(options)
  await using chain = await openChainFor(edgeAccount(data, settings))
  const members = new Members(chain.reader, chain.addresses)
  const [wallet, sequencer] = await Promise.all([chain.openWallet(), chain.rpc.call('eth_coinbase', [])])
  if (sequencer === wallet.address.toLowerCase()) return await action({ settings, chain, wallet, members })
  const edge = (await edgesOn(chain.rpc, chain.addresses)).find(
    ({ operatorKey }) => operatorKey === sequencer,
  )
  throw new Fault(
    'access/denied',
    `the sequencer is ${edge?.addresses[0] ?? 'another edge'}, not this server`,
    {
      meaning: 'Only the sequencer invites and removes members.',
      hint: 'Run the command there. If that server is gone for good, run `inxt network take-over` here first.',
    },
  )
}
