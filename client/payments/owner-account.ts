// The account of an owner of sites, and the transactions that change it: funds in PaymentAccounts, and the terms for
// edges in EdgePayments. Commands and the dashboard show them to the owner before they are sent.

import { Fault } from '../../base/fault.ts'
import { dateOf, realClock } from '../../base/io/clock.ts'
import { amountText, parseAmount } from '../../base/text/token-amount.ts'
import { namesHeldBy } from '../../registry-contract/io/wallet/held-names.ts'
import type { Spender } from '../../registry-contract/io/wallet/pay-with-permit.ts'
import { childNode } from '../../registry-contract/names/label.ts'
import {
  type Candidate,
  chooseEdges,
  defaultCap,
  defaultPolicy,
  type EdgePolicy,
} from '../../registry-contract/payments/choose-edges.ts'
import type { Funds } from '../../registry-contract/payments/funds.ts'
import {
  type Approvers,
  accountInterface,
  paymentInterface,
  readApprovers,
  readTerms,
  type Terms,
  termsCall,
} from '../../registry-contract/payments/io/payment-contract.ts'
import { PaymentContracts } from '../../registry-contract/payments/io/read-payments.ts'
import { type Prices, priceNames, pricesText } from '../../registry-contract/payments/prices.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { batchSize, examine, inBatches, type PaidEdge, paidEdges } from './paid-edges.ts'

/** One transaction. */
export interface AccountChange {
  readonly title: string
  /** The owner should read these sentences before consenting. */
  readonly details?: readonly string[]
  readonly spender: Spender
  readonly calls: readonly string[]
  /** The wallet pays this into the account, in INXT wei. */
  readonly inxt: bigint
}

type Changes = AccountChange | AccountChange[]
export type AccountPlan = (account: OwnerAccount) => Changes | Promise<Changes>

export interface EdgeChoice extends Partial<EdgePolicy> {
  /** These addresses or entries are added to the allowed edges. Without any, the policy chooses all edges anew. */
  readonly named?: readonly string[]
  /** Each edge may bill this many INXT wei for a period. */
  readonly cap?: bigint | undefined
  /** An account of release 42b76520 also pays what it has not paid under the former contract. That is the default. */
  readonly hasArrears?: boolean
}

/** A deposit lasts at least so long, unless the owner sets another maximum. */
const daysDefault = 30n
/** A policy looks at this many of the oldest edges, or at ten for each edge that it wants. */
const examinedMin = 200

/** A development chain makes blocks only on demand, so the time of its newest block may be old. */
export async function newestTime({ reader }: Pick<OpenChain, 'reader'>): Promise<number> {
  return Math.max(await reader.now(), Math.floor(dateOf(realClock.now()) / 1000))
}

export const timeText = (seconds: number): string =>
  new Date(seconds * 1000).toISOString().slice(0, 16).replace('T', ' ')

/** Fault `input/invalid` for anything but an amount of INXT that the contracts can store. */
export function requireAmount(text: string): bigint {
  const amount = parseAmount(text)
  if (amount !== undefined && amount < 2n ** 96n) return amount
  throw new Fault('input/invalid', `${JSON.stringify(text.slice(0, 40))} is not an amount`, {
    hint: 'Write a positive decimal number, such as 12.5.',
  })
}

interface AccountState {
  readonly payer: string
  readonly contracts: PaymentContracts
  readonly funds: Funds
  readonly terms: Terms | undefined
  readonly approvers: Approvers | undefined
  readonly now: number
}

/** All methods throw the Faults of the chain, and `input/invalid` for a change that is not possible. */
export class OwnerAccount {
  readonly chain: OpenChain
  readonly state: AccountState

  static async read(chain: OpenChain, payer: string): Promise<OwnerAccount> {
    const contracts = new PaymentContracts(chain)
    const [funds, terms, approvers, now] = await Promise.all([
      contracts.funds(payer),
      readTerms(chain.reader, contracts, payer),
      readApprovers(chain.reader, contracts, payer),
      newestTime(chain),
    ])
    return new OwnerAccount(chain, { payer, contracts, funds, terms, approvers, now })
  }

  private constructor(chain: OpenChain, state: AccountState) {
    this.chain = chain
    this.state = state
  }

  /** Returns the owner's names, and whether the account pays for each. */
  async names(): Promise<{ name: string; isAccepted: boolean }[]> {
    const { payer, contracts } = this.state
    const labels = (await namesHeldBy(this.chain, payer)).flatMap(({ owner, label }) =>
      owner === payer ? label : [],
    )
    const { acceptedFrom } = await contracts.standing(0, payer, labels)
    return labels.map(name => ({ name, isAccepted: acceptedFrom.has(name) }))
  }

  /** The first deposit of an account also chooses edges, and accepts the names that the owner has. */
  async deposit(amount: bigint, dailyMax?: bigint): Promise<AccountChange[]> {
    const { payer, funds, terms, contracts, approvers } = this.state
    const daily = dailyMax ?? (funds.dailyMax || amount / daysDefault)
    const calls = [fundsCall('deposit', payer, amount)]
    if (daily !== funds.dailyMax) calls.push(fundsCall('setDailyMax', daily))
    const deposit = { ...this.#funds(`deposit ${amountText(amount)} INXT`, calls), inxt: amount }
    // An account with approvers has arrears to decide on, so its owner moves it explicitly.
    if (terms !== undefined || approvers !== undefined || !contracts.hasTerms) return [deposit]
    const edges = await this.#choose({})
    return edges.length === 0 ? [deposit] : [deposit, await this.#allow(edges, {}, daily)]
  }

  setDailyMax(dailyMax: bigint): AccountChange {
    return this.#funds(`edges take at most ${amountText(dailyMax)} INXT a day`, [
      fundsCall('setDailyMax', dailyMax),
    ])
  }

  /** Only the contract of release 42b76520 asks for approvers. More than half of them must sign. */
  setApprovers(addresses: readonly string[]): AccountChange {
    const keys = [...new Set(addresses.map(address => address.toLowerCase()))].sort()
    return this.#funds('name the approvers', [fundsCall('setApprovers', [(keys.length >> 1) + 1, keys])])
  }

  /** Takes the withdrawal that is due, or announces one of `amount` INXT wei, by default of everything. */
  withdraw(amount: bigint | undefined): AccountChange {
    const { balance, leaving, withdrawableAt } = this.state.funds
    if (amount === undefined && withdrawableAt !== 0) {
      if (this.state.now >= withdrawableAt)
        return this.#funds(`withdraw ${amountText(leaving, 'down')} INXT`, [fundsCall('withdraw')])
      throw new Fault('input/invalid', `The withdrawal is due at ${timeText(withdrawableAt)} UTC.`, {
        hint: 'Until then edges can still collect what they earned. Try again later.',
      })
    }
    const wanted = amount ?? balance
    if (wanted === 0n || wanted > balance)
      throw new Fault('input/invalid', `The account has only ${amountText(balance, 'down')} INXT.`)
    const title = `announce a withdrawal of ${amountText(wanted, 'down')} INXT`
    return this.#funds(title, [fundsCall('announceWithdrawal', wanted)])
  }

  cancelWithdrawal(): AccountChange {
    return this.#funds('cancel the withdrawal', [fundsCall('announceWithdrawal', 0)])
  }

  /** The first terms of an account also accept the names that the owner has. */
  async allow(choice: EdgeChoice): Promise<AccountChange> {
    const { dailyMax } = this.state.funds
    this.#requireTerms()
    if (dailyMax === 0n)
      throw new Fault('input/invalid', 'The account has no daily maximum, so edges could take nothing.', {
        hint: 'Begin with `inxt account deposit`.',
      })
    const edges = await this.#choose(choice)
    if (edges.length > 0) return this.#allow(edges, choice, dailyMax)
    throw new Fault(
      'input/invalid',
      'No edge with prices answers and meets the policy. Nothing was changed.',
      {
        hint: 'Raise --price-max or lower --score-min. Free edges need no permission.',
      },
    )
  }

  /** `named` are addresses or entries. An edge that has left the registry has only an entry. */
  async drop(named: readonly string[]): Promise<AccountChange> {
    const { terms, contracts } = this.state
    const all = await paidEdges(this.chain, contracts)
    const caps = new Map(terms?.caps)
    for (const text of new Set(named)) {
      const entries = /^\d+$/.test(text)
        ? [Number(text)]
        : all.flatMap(edge => (isNamed(edge, text) ? edge.entry : []))
      if (entries.filter(entry => caps.delete(entry)).length === 0)
        throw new Fault(
          'input/invalid',
          `${JSON.stringify(text)} is not among the edges that may bill the account.`,
          {
            hint: '`inxt account show` lists them.',
          },
        )
    }
    return this.#terms(`drop ${named.join(', ')}`, [termsCall({ ...terms!, from: 0, caps })])
  }

  /** Without labels, it accepts all names that the owner has. */
  async accept(labels: readonly string[]): Promise<AccountChange> {
    this.#requireTerms()
    const names = labels.length > 0 ? labels : await this.#unaccepted()
    if (names.length === 0)
      throw new Fault('input/invalid', 'The account pays for all names of this wallet already.')
    return this.#terms(`pay for ${names.join(', ')}`, this.#acceptCalls(names, 0))
  }

  async #choose({ named = [], ...given }: EdgeChoice): Promise<(PaidEdge & Candidate)[]> {
    const { payer, contracts } = this.state
    const [all, periodS] = await Promise.all([paidEdges(this.chain, contracts), contracts.periodS()])
    const examineAll = (edges: readonly PaidEdge[]) =>
      inBatches(edges, edge => examine(edge, all, periodS, this.chain.addresses.suffix))
    if (named.length > 0) return examineAll([...new Set(named.map(text => requireEdge(all, text)))])
    const policy = { ...defaultPolicy, ...given }
    const waiting = all
      .filter(({ owner }) => owner !== payer)
      .slice(0, Math.max(examinedMin, 10 * policy.count))
    const examined: (PaidEdge & Candidate)[] = []
    while (waiting.length > 0 && chooseEdges(examined, policy).length < policy.count)
      examined.push(...(await examineAll(waiting.splice(0, batchSize))))
    return chooseEdges(examined, policy)
  }

  async #allow(edges: readonly Candidate[], choice: EdgeChoice, dailyMax: bigint): Promise<AccountChange> {
    const { terms, approvers } = this.state
    const kept = choice.named?.length ? terms : undefined
    const caps = new Map(kept?.caps)
    const cap =
      choice.cap ?? defaultCap(dailyMax, new Set([...caps.keys(), ...edges.map(({ entry }) => entry)]).size)
    for (const { entry } of edges) caps.set(entry, cap)
    const pricesMax = {
      ...highest([kept?.pricesMax ?? {}, ...edges.map(({ prices }) => prices)]),
      ...choice.pricesMax,
    }
    if (pricesText(pricesMax) === '')
      throw new Fault(
        'input/invalid',
        'These edges state no prices, or do not answer. Nothing was changed.',
        {
          hint: 'Free edges need no permission. Otherwise, name the prices that you accept with --price-max.',
        },
      )
    const from = terms === undefined && choice.hasArrears !== false ? (approvers?.since ?? 0) : 0
    const names = terms === undefined ? await this.#unaccepted() : []
    const addresses = edges.map(({ address }) => address).join(', ')
    const details = [
      `These edges may each bill ${amountText(cap)} INXT a period: ${addresses}`,
      `The highest prices are ${pricesText(pricesMax)}.`,
    ]
    if (names.length > 0) details.push(`The account pays for these names: ${names.join(', ')}`)
    if (from !== 0)
      details.push(`The terms also cover unpaid periods since ${timeText(from)} UTC, 90 days at most.`)
    const calls = [termsCall({ from, pricesMax, caps }), ...this.#acceptCalls(names, from)]
    return {
      ...this.#terms(`allow ${edges.length === 1 ? 'one edge' : `${edges.length} edges`} to bill`, calls),
      details,
    }
  }

  async #unaccepted(): Promise<string[]> {
    return (await this.names()).flatMap(({ name, isAccepted }) => (isAccepted ? [] : name))
  }

  #acceptCalls(names: readonly string[], since: number): string[] {
    const { suffixNode } = this.chain.addresses
    return names.map(name =>
      paymentInterface.encodeFunctionData('acceptName', [since, childNode(suffixNode, name)]),
    )
  }

  #requireTerms(): void {
    if (this.state.contracts.hasTerms) return
    throw new Fault(
      'input/invalid',
      'The payment contract of this network is of an earlier release, and has no terms.',
      {
        hint: 'Its governor runs `inxt deploy --replace-payments`. Then add the new profile of the network.',
      },
    )
  }

  #funds(title: string, calls: readonly string[]): AccountChange {
    return {
      title,
      calls,
      inxt: 0n,
      spender: { address: this.state.contracts.accounts, calls: accountInterface },
    }
  }

  #terms(title: string, calls: readonly string[]): AccountChange {
    return {
      title,
      calls,
      inxt: 0n,
      spender: { address: this.state.contracts.payments, calls: paymentInterface },
    }
  }
}

const fundsCall = (name: string, ...values: unknown[]): string =>
  accountInterface.encodeFunctionData(name, values)

const isNamed = ({ entry, addresses }: PaidEdge, text: string): boolean =>
  addresses.includes(text) || `${entry}` === text

/** Anybody can register any address, so an address may belong to several entries. */
function requireEdge(all: readonly PaidEdge[], text: string): PaidEdge {
  const [edge, ...others] = all.filter(one => isNamed(one, text))
  if (edge === undefined)
    throw new Fault('input/invalid', `No edge is registered as ${JSON.stringify(text)}.`)
  if (others.length === 0) return edge
  const entries = [edge, ...others].map(({ entry, owner }) => `${entry} of ${owner}`).join(', ')
  throw new Fault('input/invalid', `Several edges are registered at ${text}: the entries ${entries}.`, {
    hint: 'Name the edge by the number of its entry.',
  })
}

function highest(lists: readonly Prices[]): Prices {
  const most = (name: keyof Prices): bigint =>
    lists.reduce((max, prices) => ((prices[name] ?? 0n) > max ? prices[name]! : max), 0n)
  return Object.fromEntries(priceNames.map(name => [name, most(name)]))
}
