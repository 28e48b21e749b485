// What every action of the page works with: the network, the visitor, and the wallet that signs for the visitor.

import { publicEndpoints } from '../../base/text/endpoint-url.ts'
import type { Network } from '../../client/network/network-profile.ts'
import type { OpenWallet } from '../../client/wallet/chain-access.ts'
import { createExternalWallet } from '../../registry-contract/io/wallet/external-wallet.ts'
import type { DashboardOptions } from './dashboard-options.ts'
import type { Page } from './event-stream.ts'
import { walletInPage } from './page-key.ts'
import type { Visitor } from './sign-in.ts'
import type { ReceivedFolders } from './uploaded-folders.ts'

export interface ActionContext {
  readonly network: Network
  readonly options: DashboardOptions
  readonly visitor: Visitor
  readonly folders: ReceivedFolders
  readonly page: Page
}

export type Fields = Readonly<Record<string, unknown>>

export type Action = (context: ActionContext, fields: Fields) => Promise<unknown>

export const textOf = (value: unknown): string => (typeof value === 'string' ? value : '')

/** Returns the visitor's key if it signs without a prompt. */
export function keyOf({ visitor, page }: Pick<ActionContext, 'visitor' | 'page'>): OpenWallet | undefined {
  return visitor.hasPageKey ? walletInPage(visitor.address, page) : visitor.openWallet
}

/** Returns the key that the visitor has unlocked, or else the wallet in the browser. */
export function walletOf({ network, visitor, page }: ActionContext): OpenWallet {
  const openWallet = keyOf({ visitor, page })
  if (openWallet !== undefined) return openWallet
  // The visitor may be unauthenticated, so the wallet gets only an endpoint without a key.
  const [url = ''] = publicEndpoints(network.rpc).split(',')
  const chain = { name: `INXT .${network.suffix}`, url: url.trim() }
  return async (rpc, chainId) =>
    createExternalWallet({ rpc, chainId, address: visitor.address, chain, request: page.askWallet })
}
