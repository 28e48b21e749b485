// Answers of the dashboard about accounts and earnings.

import { realClock } from '../../base/io/clock.ts'
import { openPaymentOverviews } from '../../client/dashboard/open-payment-overviews.ts'
import type { AccountOverview, EarningsOverview, Receipt } from '../../client/dashboard/payment-sums.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { readWalletAddress } from '../../registry-contract/io/wallet/wallet-file.ts'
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

/** An answer takes the reports of 30 days, so several pages share it. */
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
      return await read(chain, Math.max(await chain.reader.now(), Math.floor(realClock.now() / 1000)))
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
        return openPaymentOverviews(chain).account(payer.toLowerCase(), nowS)
      }),
    earnings: (edge, now) =>
      shared(`edge ${edge}`, now, (chain, nowS) => openPaymentOverviews(chain).earnings(edge, nowS)),
    receipts(query, now) {
      const text = (name: string): string => query.get(name) ?? ''
      const request = { day: text('day'), site: text('site'), service: text('service') }
      const [payer, edge] = [text('address').toLowerCase() || undefined, text('edge') || undefined]
      return shared(`receipts ${query}`, now, (chain, nowS) =>
        openPaymentOverviews(chain).receipts({ ...request, payer, edge }, nowS),
      )
    },
    forget: () => kept.clear(),
  }
}

/** A devnet's wallet is not encrypted and has no address in its file. */
async function walletAddress(chain: OpenChain): Promise<string> {
  return (await readWalletAddress(chain.walletFile)) ?? (await chain.openWallet()).address
}
