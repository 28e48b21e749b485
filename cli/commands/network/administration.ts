// Chooses who signs a change of the members: the edge of this server, or the member whose machine this is.

import { accessSync, constants } from 'node:fs'
import type { SignedRequest } from '../../../client/operations/signed-request.ts'
import { edgeAccount } from '../../../client/server/edge-settings.ts'
import { type OwnEdgeOptions, ownSettings } from '../../../client/server/own-settings.ts'
import { service } from '../../../client/server/usual-paths.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import type { Settings } from '../../../config/all-settings.ts'
import type { Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { chainRequestFor } from '../../request-for.ts'

export type AdministrationOptions = OwnEdgeOptions & AccountOptions

export interface Administration {
  readonly chain: OpenChain
  readonly wallet: Wallet
  /** Settings of the edge, if it is the signer. */
  readonly settings: Settings | undefined
}

/** Faults: config/*, and input/invalid if `--data` names no edge. */
export async function administrator(
  options: AdministrationOptions,
): Promise<{ readonly request: SignedRequest } & Pick<Administration, 'settings'>> {
  const edge = isOwnEdgeMeant(options) ? await ownSettings(options) : undefined
  const account = edge ? { ...edgeAccount(edge.data, edge.settings), json: options.json } : options
  return { request: await chainRequestFor(account), settings: edge?.settings }
}

function isOwnEdgeMeant({ network, wallet, data, config }: AdministrationOptions): boolean {
  if ((network ?? wallet) !== undefined) return false
  if ((data ?? config) !== undefined) return true
  try {
    for (const path of [service.config, service.data]) accessSync(path, constants.R_OK)
    return true
  } catch {
    return false
  }
}
