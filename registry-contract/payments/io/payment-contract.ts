// The accounts and terms of owners on the chain, for commands: views, calls and events.

import { Interface } from 'ethers/abi'
import { Fault } from '../../../base/fault.ts'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import { accountCalls, edgePaymentCalls } from '../../deployment/contract-functions.ts'
import { createViewCaller } from '../../io/contract-call.ts'
import type { Rpc } from '../../io/json-rpc.ts'
import { logsOf } from '../../io/name-history.ts'
import type { Reader } from '../../io/wallet/contract-reader.ts'
import { parseQuantity } from '../../sync/parse-answers.ts'
import { type Prices, priceNames } from '../prices.ts'
import { billIn, type PaymentContracts, type SentBill } from './read-payments.ts'

export const accountInterface = new Interface(accountCalls)
export const paymentInterface = new Interface(edgePaymentCalls)

export interface Terms {
  /** The terms apply from this second on. */
  readonly from: number
  readonly pricesMax: Prices
  /** Each entry of the EdgeRegistry may bill this many INXT wei for a period. */
  readonly caps: ReadonlyMap<number, bigint>
}

/** EdgePayments.sol stores the edges as bits, in this many groups at most. */
const groupSize = 128
const limitsMax = 32

/** Returns the newest terms of an account, if it has any. Faults: `chain/mismatch`, and those of `reader.read`. */
export async function readTerms(
  reader: Reader,
  { payments, hasTerms }: PaymentContracts,
  payer: string,
): Promise<Terms | undefined> {
  if (!hasTerms) return undefined
  const [[from, prices, limits]] = await createViewCaller(reader)(
    payments,
    paymentInterface,
    'termsOf',
    payer,
  )
  if (from === 0n) return undefined
  const caps = new Map<number, bigint>()
  for (const [cap, group, members] of [...limits].reverse())
    for (let i = 0; i < groupSize; i++)
      if ((members >> BigInt(i)) & 1n) caps.set(Number(group) * groupSize + i, cap)
  const pricesMax = Object.fromEntries(priceNames.map((name, i) => [name, prices[i]]))
  return { from: Number(from), pricesMax, caps: new Map([...caps].sort(([a], [b]) => a - b)) }
}

/** `from` is 0 for the next period. Fault `input/invalid` for terms that the contract cannot store. */
export function termsCall({ from, pricesMax, caps }: Terms): string {
  const groups = Map.groupBy(caps, ([entry, cap]) => `${Math.floor(entry / groupSize)} ${cap}`)
  if (groups.size > limitsMax)
    throw new Fault(
      'input/invalid',
      `These terms need ${groups.size} limits, and ${limitsMax} can be stored.`,
      {
        hint: 'Allow fewer edges, or give more of them the same cap.',
      },
    )
  const limits = [...groups.values()].map(group => {
    const [first, cap] = group[0]!
    const members = group.reduce((bits, [entry]) => bits | (1n << BigInt(entry % groupSize)), 0n)
    return [cap, Math.floor(first / groupSize), members]
  })
  return paymentInterface.encodeFunctionData('setTerms', [
    from,
    priceNames.map(name => pricesMax[name] ?? 0n),
    limits,
  ])
}

/** The edges that signed the bills of an account for the contract of release 42b76520. */
export interface Approvers {
  readonly needed: number
  readonly keys: readonly string[]
  /** The account has paid edges since this second. */
  readonly since: number
}

export async function readApprovers(
  reader: Reader,
  { accounts }: PaymentContracts,
  payer: string,
): Promise<Approvers | undefined> {
  const callView = createViewCaller(reader)
  const [account] = await callView(accounts, accountInterface, 'account', payer)
  if (account.approversFrom === 0n) return undefined
  // By position: `keys` is a method of the result.
  const [[needed, keys]] = await callView(accounts, accountInterface, 'approversOf', account.approvers)
  const since = Number(account.formerFrom || account.approversFrom)
  return { needed: Number(needed), keys: [...keys].map(key => String(key).toLowerCase()), since }
}

/** Returns the bills that match `PaymentContracts.billFilter`, oldest first. Faults of `logsOf`. */
export async function billsOn(
  { rpc, addresses }: { readonly rpc: Rpc; readonly addresses: Addresses },
  filter: object,
): Promise<SentBill[]> {
  const height = parseQuantity(await rpc.call('eth_blockNumber', []), 'block number')
  const from = Math.min(addresses.contracts.EdgePayments!.blockNumber, height)
  return (await logsOf(rpc, filter, from, height)).map(billIn)
}
