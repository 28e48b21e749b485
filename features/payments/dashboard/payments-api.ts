// Answers of the dashboard about accounts and earnings.

import { LRUCache } from 'lru-cache'
import { listEdges } from '../../../client/edges/registry-from-edges.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { openNetworkChain, type WalletChoice } from '../../../client/wallet/network-chain.ts'
import { requireAddress } from '../../../client/wallet/parse-address.ts'
import { readWalletAddress } from '../../../registry-contract/io/wallet/wallet-file.ts'
import { billsOn } from '../../../registry-contract/payments/io/payment-contract.ts'
import { newestTime } from '../client/owner-account.ts'
import { billSourceOf } from '../client/verify-bills.ts'
import { PaymentOverviews } from '../overviews/payment-overviews.ts'
import type { AccountOverview, EarningsOverview } from '../overviews/payment-sums.ts'

/** Methods throw the Faults of `PaymentOverviews`. */
export class PaymentAnswers {
  readonly #options: WalletChoice
  /** An answer reads the events of the chain, so several pages share it. */
  readonly #answers = new LRUCache<string, Promise<unknown>>({ max: 20, ttl: 5000 })

  constructor(options: WalletChoice) {
    this.#options = options
  }

  /** The default address is that of the wallet. */
  account(address = ''): Promise<AccountOverview> {
    return this.#shared(`account ${address}`, async (chain, nowS) => {
      const payer = address ? requireAddress(address, 'an address') : await walletAddress(chain)
      return overviewsOn(chain).account(payer.toLowerCase(), nowS)
    })
  }

  earnings(edge: string): Promise<EarningsOverview> {
    return this.#shared(`edge ${edge}`, (chain, nowS) => overviewsOn(chain).earnings(edge, nowS))
  }

  /** Call this after a payment, so that the next answer shows it. */
  forget(): void {
    this.#answers.clear()
  }

  #shared<T>(key: string, read: (chain: OpenChain, nowS: number) => Promise<T>): Promise<T> {
    const readNow = async (): Promise<T> => {
      await using chain = await openNetworkChain(this.#options)
      return await read(chain, await newestTime(chain))
    }
    let answer = this.#answers.get(key) as Promise<T> | undefined
    if (answer === undefined) this.#answers.set(key, (answer = readNow()))
    return answer
  }
}

function overviewsOn(chain: OpenChain): PaymentOverviews {
  const { rpc, addresses } = chain
  return new PaymentOverviews({
    rpc,
    addresses,
    registeredEdges: () => listEdges(chain),
    bills: (wanted, onMissing) => billsOn(billSourceOf(chain, onMissing), wanted),
  })
}

/** A devnet's wallet is not encrypted and has no address in its file. */
async function walletAddress(chain: OpenChain): Promise<string> {
  return (await readWalletAddress(chain.walletFile)) ?? (await chain.openWallet()).address
}
