// The contracts for payments, as edges and the page of the dashboard use them. Neither loads ethers for that, so the
// few calls are encoded here.

import { keccak_256 } from '@noble/hashes/sha3.js'
import { bytesToHex, hexToBytes, utf8ToBytes } from '@noble/hashes/utils.js'
import { Fault } from '../../../base/fault.ts'
import { type Addresses, outdatedContracts } from '../../deployment/contract-addresses.ts'
import type { Rpc } from '../../io/json-rpc.ts'
import { childNode } from '../../names/label.ts'
import { parseData } from '../../sync/parse-answers.ts'
import type { Bill, Offer, Standing } from '../bills.ts'
import type { Funds } from '../funds.ts'
import { priceNames } from '../prices.ts'

type Caller = Pick<Rpc, 'call'>
/** Strings are hexadecimal, with 0x. */
type Word = string | number | bigint

const hashOf = (signature: string): string => `0x${bytesToHex(keccak_256(utf8ToBytes(signature)))}`
const digitsOf = (word: Word): string => BigInt(word).toString(16).padStart(64, '0')
const addressOf = (word: bigint): string => `0x${digitsOf(word).slice(24)}`
const encode = (signature: string, words: readonly Word[]): string =>
  hashOf(signature).slice(0, 10) + words.map(digitsOf).join('')

/** Returns the word at an index. Fault `bytes/malformed` beyond the end of the data. */
function wordsOf(data: string): (index: number) => bigint {
  return index => {
    const digits = data.slice(2 + 64 * index, 66 + 64 * index)
    if (digits.length === 64) return BigInt(`0x${digits}`)
    throw new Fault('bytes/malformed', 'The answer of a contract is too short.')
  }
}

const answerBytesMax = 256 * 1024

/** Faults: `chain/unreachable`, `bytes/malformed`. */
async function read(rpc: Caller, to: string, signature: string, ...words: Word[]) {
  const answer = await rpc.call('eth_call', [{ to, data: encode(signature, words) }, 'latest'])
  return wordsOf(parseData(answer, `answer to ${signature}`, { bytesMax: answerBytesMax }))
}

export interface EntryOnChain {
  readonly peerKey: string
  readonly owner: string
  /** 0 means that there is no entry. */
  readonly entry: number
  readonly hasLeft: boolean
  readonly payout: string
  /** 0.0.0.0 if the edge has none. */
  readonly ipv4: string
}

/** Reads an entry of the EdgeRegistry. */
export async function readEdgeEntry(
  rpc: Caller,
  registry: string,
  peerKey: string,
  owner: string,
): Promise<EntryOnChain> {
  const word = await read(rpc, registry, 'edge(bytes32,address)', peerKey, owner)
  const ipv4 = hexToBytes(digitsOf(word(5)).slice(0, 8)).join('.')
  return { peerKey, owner, entry: Number(word(3)), hasLeft: word(4) !== 0n, payout: addressOf(word(2)), ipv4 }
}

/** A bill on the chain. */
export interface SentBill extends Bill {
  readonly entry: number
  /** INXT wei that the edge received, net of the burned share. */
  readonly received: bigint
}

const billedEvent = hashOf('Billed(uint48,address,uint40,uint40,uint96,uint256)')
export const chargedEvent = hashOf('Charged(address,address,uint96,uint96,uint24)')

function billIn({ topics, data }: { topics: readonly string[]; data: string }): SentBill {
  const word = wordsOf(`0x${topics.slice(1).map(digitsOf).join('')}${data.slice(2)}`)
  return {
    entry: Number(word(0)),
    payer: addressOf(word(1)),
    start: Number(word(2)),
    end: Number(word(3)),
    amount: word(4),
    received: word(5),
  }
}

export interface WantedBills {
  readonly payer?: string | undefined
  /** Entry of the edge. */
  readonly entry?: number
  /** Second up to which bills may be missing; by default none may. */
  readonly since?: number
}

/** Returns the wanted bills among the logs of `billFilter`. */
export const billsIn = (logs: readonly Parameters<typeof billIn>[0][], { entry }: WantedBills): SentBill[] =>
  logs.map(billIn).filter(bill => entry === undefined || bill.entry === entry)

const collector = `0x${bytesToHex(utf8ToBytes('collector')).padEnd(64, '0')}`

/** Per call. */
const namesMax = 500

/** All methods throw the Faults of `read`. */
export class PaymentContracts {
  /** Addresses of PaymentAccounts and EdgePayments. */
  readonly accounts: string
  readonly payments: string
  /** False if `payments` takes vouchers. Accounts can then only be read and emptied. */
  readonly hasTerms: boolean
  readonly chainId: number
  readonly #rpc: Caller
  readonly #addresses: Addresses
  #periodS: number | undefined

  /** Fault `input/invalid` for a network without payments. */
  constructor({ rpc, addresses }: { readonly rpc: Caller; readonly addresses: Addresses }) {
    const { PaymentAccounts, EdgePayments } = addresses.contracts
    if (PaymentAccounts === undefined || EdgePayments === undefined)
      throw new Fault('input/invalid', 'This network has no payments for edges.', {
        hint: 'All sites are free there.',
      })
    this.accounts = PaymentAccounts.address
    this.payments = EdgePayments.address
    this.hasTerms = addresses.paymentFormat === 2
    this.chainId = addresses.chainId
    this.#rpc = rpc
    this.#addresses = addresses
  }

  /** Fault `input/invalid`. */
  requireTerms(): void {
    if (!this.hasTerms) throw outdatedContracts('payments to edges')
  }

  async periodS(): Promise<number> {
    return (this.#periodS ??= Number((await read(this.#rpc, this.accounts, 'period()'))(0)))
  }

  /** Whether edges can bill now. They cannot during the notice of a new contract. */
  async isOpen(): Promise<boolean> {
    return (await read(this.#rpc, this.payments, 'isOpen()'))(0) !== 0n
  }

  entryOf(peerKey: string, owner: string): Promise<EntryOnChain> {
    return readEdgeEntry(this.#rpc, this.#addresses.contracts.EdgeRegistry.address, peerKey, owner)
  }

  async funds(payer: string): Promise<Funds> {
    const [word, available] = await Promise.all([
      read(this.#rpc, this.accounts, 'account(address)', payer),
      read(this.#rpc, this.accounts, 'available(address)', payer),
    ])
    const balance = word(0)
    const dailyMax = word(4)
    const leaving = word(5)
    return { balance, available: available(0), dailyMax, leaving, withdrawableAt: Number(word(6)) }
  }

  /** `acceptedFrom` has only names of `sites`. */
  async standing(entry: number, payer: string, sites: readonly string[]): Promise<Standing> {
    if (!this.hasTerms)
      return { ...(await this.funds(payer)), paidUntil: 0, owed: 0n, offers: [], acceptedFrom: new Map() }
    const asked = sites.slice(0, namesMax)
    const nodes = asked.map(site => childNode(this.#addresses.suffixNode, site))
    const signature = 'standing(uint48,address,bytes32[])'
    const answer = await read(this.#rpc, this.payments, signature, entry, payer, 96, nodes.length, ...nodes)
    // The first word is the offset of the result, from which its own offsets count.
    const word = (index: number): bigint => answer(1 + index)
    const offersAt = Number(word(6) / 32n)
    const namesAt = Number(word(7) / 32n)
    const offers: Offer[] = []
    for (let at = offersAt + 1; offers.length < word(offersAt); at += 2 + priceNames.length) {
      const pricesMax = Object.fromEntries(priceNames.map((name, i) => [name, word(at + 2 + i)]))
      offers.push({ from: Number(word(at)), cap: word(at + 1), pricesMax })
    }
    const accepted = asked.map((site, i) => [site, Number(word(namesAt + 1 + i))] as const)
    const rest =
      sites.length > namesMax ? await this.standing(entry, payer, sites.slice(namesMax)) : undefined
    return {
      paidUntil: Number(word(0)),
      owed: word(1),
      available: word(2),
      balance: word(3),
      leaving: word(4),
      withdrawableAt: Number(word(5)),
      offers,
      acceptedFrom: new Map([...accepted.filter(([, from]) => from !== 0), ...(rest?.acceptedFrom ?? [])]),
    }
  }

  /** The owner or the operator key of the edge must send it. */
  claimCall(
    { peerKey, owner }: Pick<EntryOnChain, 'peerKey' | 'owner'>,
    bills: readonly Bill[],
  ): { to: string; data: string } {
    const words = bills.flatMap(({ payer, start, end, amount }) => [payer, start, end, amount])
    const signature = 'claim(bytes32,address,(address,uint40,uint40,uint96)[])'
    return { to: this.payments, data: encode(signature, [peerKey, owner, 96, bills.length, ...words]) }
  }

  /** Returns the number of an account's last event, and a second after which the account was not charged. */
  async activity(payer: string, block?: number): Promise<{ sequence: number; chargedAt: number }> {
    const call = { to: this.accounts, data: encode('account(address)', [payer]) }
    const answer = await this.#rpc.call('eth_call', [call, block ? `0x${block.toString(16)}` : 'latest'])
    const word = wordsOf(parseData(answer, 'account', { bytesMax: answerBytesMax }))
    return { sequence: Number(word(3)), chargedAt: Number(word(2)) }
  }

  /** Returns the filter for the events of one account, or of all. */
  accountFilter(payer?: string): object {
    return { address: this.accounts, ...(payer && { topics: [null, `0x${digitsOf(payer)}`] }) }
  }

  /** Returns the filter for the bills of one account, or for all bills. `billsIn` reads its logs. */
  billFilter(payer?: string): object {
    const topics = payer === undefined ? [billedEvent] : [billedEvent, null, `0x${digitsOf(payer)}`]
    return { address: this.payments, topics }
  }

  /** Returns the second after which each charge has a log in `billFilter`. The charges of vouchers have none. */
  async billedSince(): Promise<number> {
    const former = this.hasTerms ? this.#addresses.voucherContract : this.payments
    if (former === undefined) return 0
    const word = await read(this.#rpc, this.accounts, 'grants(bytes32,address)', collector, former)
    return Number(word(1)) || Number.POSITIVE_INFINITY
  }
}
