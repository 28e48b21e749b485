// Answers of the dashboard about accounts and earnings.

import { PaymentOverviews } from '../../client/dashboard/payment-overviews.ts'
import type { AccountOverview, EarningsOverview, Receipt } from '../../client/dashboard/payment-sums.ts'
import { newestTime } from '../../client/payments/owner-account.ts'
import { listEdges } from '../../client/registry-from-edges.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { readWalletAddress } from '../../registry-contract/io/wallet/wallet-file.ts'
import { billsOn } from '../../registry-contract/payments/io/payment-contract.ts'
import { reportsOfEdges, VoucherContract } from '../../registry-contract/payments/io/voucher-contract.ts'
import { requireAddress } from '../commands/wallet/parse-address.ts'
import type { AccountOptions } from '../open-chain.ts'
import { openChainFor } from '../open-chain.ts'

interface PaymentAnswers {
  /** The default address is that of the wallet. It throws the Faults of `PaymentOverviews`. */
  account(address: string | null, now: number): Promise<AccountOverview>
  earnings(edge: string, now: number): Promise<EarningsOverview>
  receipts(query: URLSearchParams, now: number): Promise<Receipt[]>
  /** Call this after a payment, so that the next answer shows it. */
  forget(): void
}

/** An answer reads the events of the chain, so several pages share it. */
const keptMs = 5000
const keptMax = 20

export function createPaymentAnswers(options: AccountOptions): PaymentAnswers {
  const kept = new Map<string, { readonly at: number; readonly answer: Promise<unknown> }>()
  const shared = <T>(
    key: string,
    now: number,
    read: (chain: OpenChain, nowS: number) => Promise<T>,
  ): Promise<T> => {
    const before = kept.get(key)
    if (before !== undefined && now - before.at < keptMs) return before.answer as Promise<T>
    const answer = (async () => {
      await using chain = await openChainFor(options)
      return await read(chain, await newestTime(chain))
    })()
    kept.delete(key)
    kept.set(key, { at: now, answer })
    if (kept.size > keptMax) kept.delete(kept.keys().next().value!)
    return answer
  }
  return {
    account: (address, now) =>
      shared(`account ${address}`, now, async (chain, nowS) => {
        const payer = address ? requireAddress(address, 'an address') : await walletAddress(chain)
        return overviewsOn(chain).account(payer.toLowerCase(), nowS)
      }),
    earnings: (edge, now) =>
      shared(`edge ${edge}`, now, (chain, nowS) => overviewsOn(chain).earnings(edge, nowS)),
    receipts(query, now) {
      const text = (name: string): string => query.get(name) ?? ''
      const [payer, edge] = [text('address').toLowerCase() || undefined, text('edge') || undefined]
      if (payer !== undefined) requireAddress(payer, 'an address')
      const request = { day: text('day'), site: text('site'), service: text('service'), payer, edge }
      return shared(`receipts ${query}`, now, (chain, nowS) => overviewsOn(chain).receipts(request, nowS))
    },
    forget: () => kept.clear(),
  }
}

function overviewsOn(chain: OpenChain): PaymentOverviews {
  const { rpc, addresses } = chain
  return new PaymentOverviews({
    rpc,
    addresses,
    registeredEdges: () => listEdges(chain),
    bills: filter => billsOn(chain, filter),
    vouchers: async contracts => new VoucherContract(contracts, reportsOfEdges(await listEdges(chain))),
  })
}

/** A devnet's wallet is not encrypted and has no address in its file. */
async function walletAddress(chain: OpenChain): Promise<string> {
  return (await readWalletAddress(chain.walletFile)) ?? (await chain.openWallet()).address
}
