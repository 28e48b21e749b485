// What a buyer can take out of the sale of INXT: the tokens if the sale reached its minimum, otherwise the ether, for a
// limited time (TokenSale.sol).

import { Interface } from 'ethers/abi'
import { saleCalls } from '../../deployment/contract-functions.ts'
import { createViewCaller } from '../contract-call.ts'
import type { Call, Reader } from './contract-reader.ts'

const calls = new Interface(saleCalls)

export interface Purchase {
  /** In wei. */
  readonly paid: bigint
  /** INXT wei that the buyer gets if the sale reaches its minimum. */
  readonly tokens: bigint
  /** `none` means that nothing was bought, or everything was taken. `late` means that the time for refunds is over. */
  readonly state: 'none' | 'open' | 'claim' | 'refund' | 'late'
  readonly closesAt: number
  readonly refundsEndAt: number
}

/** `now` in ms, by the clock of the chain. Faults: `chain/mismatch`, `chain/unreachable`. */
export async function purchaseOf(
  reader: Reader,
  sale: string,
  buyer: string,
  now: number,
): Promise<Purchase> {
  const callView = createViewCaller(reader)
  const [{ paidWei, tokens }, [isSuccessful], [terms]] = await Promise.all([
    callView(sale, calls, 'purchases', buyer),
    callView(sale, calls, 'successful'),
    callView(sale, calls, 'terms'),
  ])
  const closesAt = Number(terms.closesAt) * 1000
  const refundsEndAt = closesAt + Number(terms.refundTerm) * 1000
  const after = now < refundsEndAt ? 'refund' : 'late'
  const state = isSuccessful ? 'claim' : now < closesAt ? 'open' : after
  return { paid: paidWei, tokens, state: paidWei === 0n ? 'none' : state, closesAt, refundsEndAt }
}

export function takeCall(sale: string, what: 'claim' | 'refund'): Call {
  return { to: sale, data: calls.encodeFunctionData(what) }
}
