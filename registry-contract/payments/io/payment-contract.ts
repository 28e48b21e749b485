// The accounts and terms of owners on the chain, for commands: views, calls and events.

import { Interface } from 'ethers/abi'
import { Fault } from '../../../base/fault.ts'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import { accountCalls, edgePaymentCalls } from '../../deployment/contract-functions.ts'
import { createViewCaller } from '../../io/contract-call.ts'
import {
  archiveHint,
  heightAt,
  logsBetween,
  logsMax,
  MissingHistory,
  noLogs,
  requestsOr,
} from '../../io/contract-logs.ts'
import type { Rpc } from '../../io/json-rpc.ts'
import { readNewest } from '../../io/log-reader.ts'
import type { Reader } from '../../io/wallet/contract-reader.ts'
import { type Prices, priceNames } from '../prices.ts'
import { BillCount, type PaymentLogs } from './count-bills.ts'
import { billsIn, PaymentContracts, type SentBill, type WantedBills } from './read-payments.ts'

export const accountInterface = new Interface(accountCalls)
export const paymentInterface = new Interface(edgePaymentCalls)

export interface Terms {
  /** When the terms take effect, in seconds. */
  readonly from: number
  readonly pricesMax: Prices
  /** Billing limit per period in INXT wei, by EdgeRegistry entry. */
  readonly caps: ReadonlyMap<number, bigint>
  /** Entries that no policy may choose again. The contract stores them with a cap of 0. */
  readonly dropped?: readonly number[]
}

/** EdgePayments.sol stores the edges as bits, in a limited number of groups. */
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
  const sorted = [...caps].sort(([a], [b]) => a - b)
  const dropped = sorted.flatMap(([entry, cap]) => (cap === 0n ? entry : []))
  return { from: Number(from), pricesMax, caps: new Map(sorted.filter(([, cap]) => cap > 0n)), dropped }
}

/** `from` is 0 for the next period. Fault `input/invalid` for terms that the contract cannot store. */
export function termsCall({ from, pricesMax, caps, dropped = [] }: Terms): string {
  const groupOf = ([entry, cap]: readonly [number, bigint]): string =>
    `${Math.floor(entry / groupSize)} ${cap}`
  const groups = Map.groupBy(caps, groupOf)
  if (groups.size > limitsMax)
    throw new Fault(
      'input/invalid',
      `These terms need ${groups.size} limits, and ${limitsMax} can be stored.`,
      {
        hint: 'Allow fewer edges, or give more of them the same cap.',
      },
    )
  const zeros = dropped.flatMap(entry => (caps.has(entry) ? [] : [[entry, 0n] as const]))
  // An owner can always drop an edge, even if there is no room to remember it.
  const limits = [...groups.values(), ...Map.groupBy(zeros, groupOf).values()]
    .slice(0, limitsMax)
    .map(group => {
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

export interface BillSource {
  readonly rpc: Rpc
  readonly addresses: Addresses
  /** Returns the accounts that may have been billed. Without them, an account could be missing as a whole. */
  payers(): Promise<Iterable<string>>
  /** Accepts the newest bills, and is called if others are missing. Without it, that is a Fault. */
  readonly onMissing?: ((text: string) => void) | undefined
}

/** Ranges of blocks. 500 cover the 90 days for which edges keep statements, at 10,000 blocks of Base each. */
const rangesMax = { complete: 500, partial: 12, betweenCounts: 32 }
/** Requests that an endpoint may refuse until a range is narrow enough. */
const refusalsMax = 10

/** Reads backwards until the contract's count is met. No edge lists the bills of all edges. */
async function paymentLogs(source: BillSource, { payer, since = 0 }: WantedBills): Promise<PaymentLogs> {
  const { rpc, addresses, onMissing } = source
  const contracts = new PaymentContracts(source)
  const count = new BillCount(rpc, contracts, Math.max(since, await contracts.billedSince()))
  await count.expect(payer === undefined ? await source.payers() : [payer])
  const height = await heightAt(rpc)
  const from = Math.min(addresses.contracts.PaymentAccounts!.blockNumber, height)
  let found: PaymentLogs = { events: [], bills: [], oldestBlock: height + 1 }
  let isComplete = false
  let left = requestsOr(onMissing ? rangesMax.partial : rangesMax.complete)
  for (let step = 1; left > 0; step = Math.min(2 * step, rangesMax.betweenCounts, left)) {
    left -= step
    const to = found.oldestBlock - 1
    const range = { filter: contracts.accountFilter(payer), from, to, logsMax }
    const { logs, oldestBlock } = await readNewest(rpc, range, step + refusalsMax, step)
    const bills = await logsBetween(
      rpc,
      contracts.billFilter(payer),
      oldestBlock,
      to,
      rangesMax.complete,
    ).catch(noLogs)
    found = { events: logs.concat(found.events), bills: bills.concat(found.bills), oldestBlock }
    isComplete = await count.isComplete(found)
    if (oldestBlock > to || oldestBlock === from) break
    // Older events may name an account that has sold its names.
    if (isComplete && (payer !== undefined || (await count.isOld(oldestBlock)))) break
  }
  if (isComplete) return found
  const what = `Bills may be missing: ${rpc.host} lists fewer events than the contract has counted.`
  if (onMissing === undefined) throw new MissingHistory(what)
  onMissing(`${what} ${archiveHint}`)
  return found
}

/** Returns bills, oldest first. Faults of the chain. */
export async function billsOn(source: BillSource, wanted: WantedBills): Promise<SentBill[]> {
  return billsIn((await paymentLogs(source, wanted)).bills, wanted)
}
