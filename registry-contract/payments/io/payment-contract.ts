// The accounts and terms of owners on the chain, for commands: views, calls and events.

import { Interface } from 'ethers/abi'
import { Fault } from '../../../base/fault.ts'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import { accountCalls, edgePaymentCalls } from '../../deployment/contract-functions.ts'
import { createViewCaller } from '../../io/contract-call.ts'
import { archiveHint, keepsHistory, MissingHistory, newestLogs } from '../../io/contract-logs.ts'
import type { Rpc } from '../../io/json-rpc.ts'
import type { Reader } from '../../io/wallet/contract-reader.ts'
import { type Prices, priceNames } from '../prices.ts'
import { billIn, type PaymentContracts, type SentBill, voucherEvent } from './read-payments.ts'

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

interface Source {
  readonly rpc: Rpc
  readonly addresses: Addresses
  /** Called if older bills are missing. Without it, that is a Fault. */
  readonly onWarning?: ((text: string) => void) | undefined
}

/** No edge lists the bills of all edges, so they come from the endpoint. */
const requestsMax = 12

async function paymentLogs({ rpc, addresses, onWarning }: Source, filter: object) {
  const [{ logs, isComplete }, hasOld] = await Promise.all([
    newestLogs(rpc, filter, addresses.contracts.PaymentAccounts!.blockNumber, requestsMax),
    keepsHistory(rpc, addresses),
  ])
  if (isComplete && hasOld) return logs
  const what = `Older bills are missing, because ${rpc.host} lists only the newest events.`
  if (onWarning === undefined) throw new MissingHistory(what)
  onWarning(`${what} ${archiveHint}`)
  return logs
}

/** Returns the bills that match `PaymentContracts.billFilter`, oldest first. Faults of the chain. */
export async function billsOn(source: Source, filter: object): Promise<SentBill[]> {
  return (await paymentLogs(source, filter)).map(billIn)
}

const chargedEvent = new Interface([
  'event Charged(address indexed payer, address indexed to, uint96 amount, uint96 unpaid, uint24 sequence)',
])

/** Returns the paid vouchers, oldest first. `amount` is what their `payers` were asked for. Faults of the chain. */
export async function vouchersOn(source: Source, { accounts, voucherContract }: PaymentContracts) {
  const topics = [[chargedEvent.getEvent('Charged')!.topicHash, voucherEvent]]
  const vouchers: (SentBill & { readonly payers: readonly string[] })[] = []
  let payers: string[] = []
  let amount = 0n
  // The charges of a voucher are logged right before it.
  for (const log of await paymentLogs(source, { address: [accounts, voucherContract], topics })) {
    const charge = chargedEvent.parseLog({ topics: [...log.topics], data: log.data })?.args
    if (charge === undefined) {
      vouchers.push({ ...billIn(log), payers, amount })
      payers = []
      amount = 0n
    } else {
      payers.push(`${charge['payer']}`.toLowerCase())
      amount += charge['amount'] + charge['unpaid']
    }
  }
  return vouchers
}
