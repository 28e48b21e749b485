// Accounts of owners and payments to edges on the chain, for commands: views, transactions and events.

import { Interface } from 'ethers/abi'
import { Fault } from '../../../base/fault.ts'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import { accountCalls, edgePaymentCalls } from '../../deployment/contract-functions.ts'
import { createViewCaller } from '../../io/contract-call.ts'
import type { Rpc } from '../../io/json-rpc.ts'
import { logsOf } from '../../io/name-history.ts'
import type { Call, Reader } from '../../io/wallet/contract-reader.ts'
import { parseQuantity } from '../../sync/parse-answers.ts'
import type { Voucher } from '../voucher.ts'
import type { PaymentTerms } from './read-payments.ts'

export const accountInterface = new Interface(accountCalls)
const payments = new Interface(edgePaymentCalls)
const events = new Interface([
  'event EdgePaid(uint48 indexed entry, address indexed payee, bytes24 approvers, uint40 start, uint40 end, ' +
    'uint256 amount)',
  'event Charged(address indexed payer, address indexed to, uint96 amount, uint96 unpaid, uint24 sequence)',
])

export interface PaymentContracts {
  /** This is the address of PaymentAccounts. */
  readonly accounts: string
  /** This is the address of EdgePayments. */
  readonly payments: string
}

/** Fault `input/invalid` for a network without payments. */
export function paymentContracts({ contracts }: Addresses): PaymentContracts {
  const { PaymentAccounts, EdgePayments } = contracts
  if (PaymentAccounts !== undefined && EdgePayments !== undefined)
    return { accounts: PaymentAccounts.address, payments: EdgePayments.address }
  throw new Fault('input/invalid', 'This network has no payments for edges.', {
    hint: 'All sites are free there. Networks that are deployed with this version have payments.',
  })
}

export interface Approvers {
  readonly needed: number
  /** The keys are addresses in lower case and in ascending order. */
  readonly keys: readonly string[]
}

export interface Account {
  /** All amounts are in INXT wei. */
  readonly balance: bigint
  /** Edges could take this much now. */
  readonly available: bigint
  /** All edges together may take this much a day. */
  readonly dailyMax: bigint
  /** This amount is announced for withdrawal. */
  readonly leaving: bigint
  /** It is in seconds since the epoch, and 0 if nothing was announced. */
  readonly withdrawableAt: number
  /** The id has 24 bytes, and is zero for an account without approvers. */
  readonly approversId: string
  /** The approvers sign from this second on. */
  readonly approversFrom: number
  /** These approvers sign for use from `formerFrom` to `approversFrom`. */
  readonly formerId: string
  readonly formerFrom: number
}

/** Faults of this file's functions: `chain/mismatch`, and those of `reader.read`. */
export async function readAccount(
  reader: Reader,
  { accounts }: PaymentContracts,
  payer: string,
): Promise<Account> {
  const callView = createViewCaller(reader)
  const [[account], [available]] = await Promise.all([
    callView(accounts, accountInterface, 'account', payer),
    callView(accounts, accountInterface, 'available', payer),
  ])
  return {
    balance: account.balance,
    available,
    dailyMax: account.dailyMax,
    leaving: account.leaving,
    withdrawableAt: Number(account.withdrawableAt),
    approversId: account.approvers,
    approversFrom: Number(account.approversFrom),
    formerId: account.formerApprovers,
    formerFrom: Number(account.formerFrom),
  }
}

export async function readApprovers(
  reader: Reader,
  { accounts }: PaymentContracts,
  id: string,
): Promise<Approvers> {
  // By position: `keys` is a method of the result.
  const [[needed, keys]] = await createViewCaller(reader)(accounts, accountInterface, 'approversOf', id)
  return { needed: Number(needed), keys: [...keys].map(key => String(key).toLowerCase()) }
}

export async function readTerms(reader: Reader, contracts: PaymentContracts): Promise<PaymentTerms> {
  const callView = createViewCaller(reader)
  const [[period], [unconfirmedMax]] = await Promise.all([
    callView(contracts.accounts, accountInterface, 'period'),
    callView(contracts.payments, payments, 'unconfirmedMax'),
  ])
  return { periodS: Number(period), unconfirmedMax }
}

/** The end of the last span that was paid to an entry by accounts with these approvers, in seconds. */
export async function readPaidUntil(
  reader: Reader,
  { payments: to }: PaymentContracts,
  entry: number,
  approversId: string,
): Promise<number> {
  return Number((await createViewCaller(reader)(to, payments, 'paidUntil', entry, approversId))[0])
}

/** `signatures` in the order of the approvers' keys. */
export function claimCall(
  { payments: to }: PaymentContracts,
  voucher: Voucher,
  { needed, keys }: Approvers,
  signatures: readonly string[],
): Call {
  const all = `0x${signatures.map(signature => signature.slice(2)).join('')}`
  return { to, data: payments.encodeFunctionData('claim', [voucher, [needed, keys], all]) }
}

export interface Payment {
  readonly entry: number
  readonly payee: string
  readonly approversId: string
  readonly start: number
  readonly end: number
  /** The payee got this many INXT wei. */
  readonly amount: bigint
  /** The accounts were asked for these amounts, which include the burned share. */
  readonly charges: readonly { readonly payer: string; readonly amount: bigint; readonly unpaid: bigint }[]
  readonly blockNumber: number
}

/** All payments to edges, oldest first. */
export async function paymentsOn(rpc: Rpc, addresses: Addresses): Promise<Payment[]> {
  const { accounts, payments: contract } = paymentContracts(addresses)
  const height = parseQuantity(await rpc.call('eth_blockNumber', []), 'block number')
  const from = Math.min(addresses.deployedAtBlock, height)
  const topics = [['Charged', 'EdgePaid'].map(name => events.getEvent(name)!.topicHash)]
  const logs = await logsOf(rpc, { address: [accounts, contract], topics }, from, height)
  const found: Payment[] = []
  let charges: Payment['charges'][number][] = []
  // A voucher's charges come right before its payment, in one transaction.
  for (const log of logs) {
    const event = events.parseLog({ topics: [...log.topics], data: log.data })!
    const { args } = event
    if (event.name === 'Charged') {
      const [amount, unpaid] = [BigInt(args.amount), BigInt(args.unpaid)]
      charges.push({ payer: String(args.payer).toLowerCase(), amount, unpaid })
      continue
    }
    found.push({
      entry: Number(args.entry),
      payee: String(args.payee).toLowerCase(),
      approversId: args.approvers,
      start: Number(args.start),
      end: Number(args.end),
      amount: args.amount,
      charges,
      blockNumber: log.blockNumber,
    })
    charges = []
  }
  return found
}
