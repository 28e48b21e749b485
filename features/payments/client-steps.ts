// Adds payments to `inxt doctor`, to the warnings of a publication, and to the last step of an edge that leaves.

import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import type { EarningsRequest } from './client/earnings.ts'

export const checkPayments = async (chain: OpenChain, site: string | undefined) =>
  (await import('./client/check-payments.ts')).checkPayments(chain, site)

export async function paidEdgeFindings(chain: OpenChain, owner: string, asked: readonly EdgeEndpoint[]) {
  const { OwnerAccount } = await import('./client/owner-account.ts')
  return (await import('./client/gone-edges.ts')).paidEdgeFindings(
    await OwnerAccount.read(chain, owner),
    asked,
  )
}

export const collectLastEarnings = async (request: EarningsRequest, hasPrices: boolean) =>
  (await import('./client/last-earnings.ts')).collectLastEarnings(request, hasPrices)
