// What edges and the page of the dashboard read of the contracts for payments. They never load ethers, so the few calls
// are encoded here.

import { keccak_256 } from '@noble/hashes/sha3.js'
import { bytesToHex, hexToBytes, utf8ToBytes } from '@noble/hashes/utils.js'
import type { Rpc } from '../../io/json-rpc.ts'
import { parseData, parseLogs } from '../../sync/parse-answers.ts'
import type { Funds } from '../credit.ts'

type Caller = Pick<Rpc, 'call'>

/** The words that a view returns. Faults: `chain/unreachable`, `bytes/malformed`. */
async function read(
  rpc: Caller,
  to: string,
  call: string,
  values: string[],
  words: number,
): Promise<string[]> {
  const selector = bytesToHex(keccak_256(utf8ToBytes(call)).subarray(0, 4))
  const data = `0x${selector}${values.map(value => value.slice(2).padStart(64, '0')).join('')}`
  const answer = await rpc.call('eth_call', [{ to, data }, 'latest'])
  const text = parseData(answer, `answer to ${call}`, { bytes: 32 * words }).slice(2)
  return Array.from({ length: words }, (_, i) => text.slice(64 * i, 64 * (i + 1)))
}

export interface EntryOnChain {
  /** 0 means that there is no entry. */
  readonly entry: number
  /** It is in lower case. */
  readonly payout: string
  /** It is 0.0.0.0 if the edge has none. */
  readonly ipv4: string
}

/** An entry of the EdgeRegistry. */
export async function readEdgeEntry(
  rpc: Caller,
  registry: string,
  peerKey: string,
  owner: string,
): Promise<EntryOnChain> {
  const words = await read(rpc, registry, 'edge(bytes32,address)', [peerKey, owner], 11)
  const ipv4 = hexToBytes(words[5]!.slice(0, 8)).join('.')
  return { payout: `0x${words[2]!.slice(24)}`, entry: Number(`0x${words[3]}`), ipv4 }
}

interface AnnouncedFunds extends Funds {
  /** This many INXT wei are announced for withdrawal. */
  readonly leaving: bigint
  /** It is in seconds since the epoch, and 0 if nothing was announced. */
  readonly withdrawableAt: number
}

/** Reads what an account can pay. */
export async function readFunds(rpc: Caller, accounts: string, payer: string): Promise<AnnouncedFunds> {
  const words = await read(rpc, accounts, 'account(address)', [payer], 11)
  const number = (i: number): bigint => BigInt(`0x${words[i]}`)
  return {
    balance: number(0),
    dailyMax: number(4),
    approversFrom: Number(number(8)),
    leaving: number(5),
    withdrawableAt: Number(number(6)),
  }
}

const paidEvent = 'EdgePaid(uint48,address,bytes24,uint40,uint40,uint256)'
const paymentsMax = 10_000

export interface EdgePayment {
  /** `start` and `end` are the span that was paid, in seconds. */
  readonly start: number
  readonly end: number
  /** The payee got this many INXT wei. */
  readonly amount: bigint
}

/** Payments to an entry since a block, oldest first, in one request. Faults as above, and `bytes/too-large`. */
export async function readPaymentsTo(
  rpc: Caller,
  payments: string,
  entry: number,
  fromBlock: number,
): Promise<EdgePayment[]> {
  const topics = [
    `0x${bytesToHex(keccak_256(utf8ToBytes(paidEvent)))}`,
    `0x${entry.toString(16).padStart(64, '0')}`,
  ]
  const filter = { address: payments, topics, fromBlock: `0x${fromBlock.toString(16)}`, toBlock: 'latest' }
  return parseLogs(await rpc.call('eth_getLogs', [filter]), paymentsMax).map(({ data }) => {
    const word = (i: number): bigint => BigInt(`0x${data.slice(2 + 64 * i, 66 + 64 * i)}`)
    return { start: Number(word(1)), end: Number(word(2)), amount: word(3) }
  })
}

export interface PaymentTerms {
  readonly periodS: number
  /** The unit is INXT wei. */
  readonly unconfirmedMax: bigint
}

/** The terms of PaymentAccounts and EdgePayments, which never change. */
export async function readPaymentTerms(
  rpc: Caller,
  accounts: string,
  payments: string,
): Promise<PaymentTerms> {
  const [[period], [unconfirmed]] = await Promise.all([
    read(rpc, accounts, 'period()', [], 1),
    read(rpc, payments, 'unconfirmedMax()', [], 1),
  ])
  return { periodS: Number(`0x${period}`), unconfirmedMax: BigInt(`0x${unconfirmed}`) }
}
