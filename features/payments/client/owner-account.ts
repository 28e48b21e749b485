// The account of an owner of sites, and the transactions that change it: funds in PaymentAccounts, and the terms for
// edges in EdgePayments. Commands and the dashboard show them to the owner before they are sent.

import { Fault } from '../../../base/fault.ts'
import { dateOf, realClock } from '../../../base/io/clock.ts'
import { amountText, parseAmount } from '../../../base/text/token-amount.ts'
import { namesHeldBy } from '../../../client/edges/account-lists.ts'
import { batchSize, inBatches } from '../../../client/edges/in-batches.ts'
import { findDead } from '../../../client/edges/registry-from-edges.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import type { Spender } from '../../../registry-contract/io/wallet/pay-with-permit.ts'
import { childNode } from '../../../registry-contract/names/label.ts'
import { greatest, least, total } from '../../../registry-contract/payments/bills.ts'
import {
  type Candidate,
  chooseEdges,
  defaultPolicy,
  type EdgePolicy,
  periodsPerDay,
  withEdges,
} from '../../../registry-contract/payments/choose-edges.ts'
import type { Funds } from '../../../registry-contract/payments/funds.ts'
import {
  accountInterface,
  paymentInterface,
  readTerms,
  type Terms,
  termsCall,
} from '../../../registry-contract/payments/io/payment-contract.ts'
import { PaymentContracts } from '../../../registry-contract/payments/io/read-payments.ts'
import { type Prices, priceNames, pricesInWords } from '../../../registry-contract/payments/prices.ts'
import { examine, type PaidEdge, paidEdges } from './paid-edges.ts'

/** One transaction. */
export interface AccountChange {
  readonly title: string
  /** Details to show the owner before asking for consent. */
  readonly details?: readonly string[]
  readonly spender: Spender
  readonly calls: readonly string[]
  /** Amount that the wallet deposits, in INXT wei. */
  readonly inxt: bigint
}

type Changes = AccountChange | AccountChange[]
export type AccountPlan = (account: OwnerAccount) => Changes | Promise<Changes>

export interface EdgeChoice extends Partial<EdgePolicy> {
  /** Addresses or entries to add to the allowed edges. If omitted, the policy reselects all edges. */
  readonly named?: readonly string[] | undefined
  /** Only fill free slots, keeping the allowed edges and the maximum prices. */
  readonly isKeeping?: boolean
  /** Billing cap per edge and period, in INXT wei. */
  readonly cap?: bigint | undefined
}

/** Minimum days that a deposit lasts, unless the owner sets another maximum. */
const daysDefault = 30n
/** Number of oldest edges that a policy examines, or ten per wanted edge if that is more. */
const examinedMin = 200
/** One transaction accepts at most this many names, so that its gas fits into a block. */
const acceptedMax = 200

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
  readonly now: number
}

/** All methods throw the Faults of the chain, and `input/invalid` for a change that is not possible. */
export class OwnerAccount {
  readonly chain: OpenChain
  readonly state: AccountState

  static async read(chain: OpenChain, payer: string): Promise<OwnerAccount> {
    const contracts = new PaymentContracts(chain)
    const [funds, terms, now] = await Promise.all([
      contracts.funds(payer),
      readTerms(chain.reader, contracts, payer),
      newestTime(chain),
    ])
    return new OwnerAccount(chain, { payer, contracts, funds, terms, now })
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
    const { payer, funds, terms, contracts } = this.state
    contracts.requireTerms()
    const daily = dailyMax ?? (funds.dailyMax || amount / daysDefault)
    const calls = [fundsCall('deposit', payer, amount)]
    if (daily !== funds.dailyMax) calls.push(fundsCall('setDailyMax', daily))
    const deposit = { ...this.#funds(`deposit ${amountText(amount)} INXT`, calls), inxt: amount }
    if (terms !== undefined || daily === 0n) return [deposit]
    return [deposit, ...(await this.#allow(await this.#choose({}), {}, daily))]
  }

  setDailyMax(dailyMax: bigint): AccountChange[] {
    const { terms, funds, contracts } = this.state
    contracts.requireTerms()
    const change = this.#dailyMax(dailyMax)
    if (terms === undefined || dailyMax <= funds.dailyMax) return [change]
    return [
      { ...change, details: ['The caps of the edges do not rise. `inxt account allow` sets new ones.'] },
    ]
  }

  /** Takes the withdrawal that is due, or announces one of `amount` INXT wei, by default of everything. */
  withdraw(amount: bigint | undefined): AccountChange {
    const { balance, leaving, withdrawableAt } = this.state.funds
    if (amount === undefined && withdrawableAt !== 0) {
      if (this.state.now >= withdrawableAt)
        return this.#funds(`withdraw ${amountText(leaving, 'down')} INXT`, [fundsCall('withdraw')])
      throw new Fault('input/invalid', `The withdrawal is due at ${timeText(withdrawableAt)} UTC.`, {
        meaning: 'Until then, edges can still collect what they have earned.',
        hint: 'Try again after that time.',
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
  async allow(choice: EdgeChoice): Promise<AccountChange[]> {
    const { funds, terms } = this.state
    this.state.contracts.requireTerms()
    if (funds.dailyMax === 0n)
      throw new Fault('input/invalid', 'The account has no daily maximum, so edges could bill nothing.', {
        hint: 'Begin with `inxt account deposit`.',
      })
    const edges = await this.#choose(choice)
    if (edges.length > 0 || (choice.isKeeping && terms)) return this.#allow(edges, choice, funds.dailyMax)
    throw new Fault(
      'input/invalid',
      'No edge with prices answers and meets the policy. Nothing was changed.',
      {
        meaning: 'Free edges serve your sites without permission to bill.',
        hint: 'For other edges, raise --price-max, lower --score-min, or name a dropped edge.',
      },
    )
  }

  /** Raises the caps of these entries, and the daily maximum by as much. It also accepts their prices. */
  async raiseCaps(wanted: ReadonlyMap<number, bigint>): Promise<AccountChange[]> {
    if (wanted.size === 0) return []
    const { terms, funds } = this.state
    const caps = new Map(terms?.caps)
    let added = 0n
    for (const [entry, cap] of wanted) {
      const before = caps.get(entry) ?? 0n
      if (cap <= before) continue
      if (cap > funds.balance)
        throw new Fault(
          'input/invalid',
          `Entry ${entry} needs a cap of ${amountText(cap)} INXT, which is above the balance.`,
          {
            hint: 'Check its usage with `inxt account review`. Then deposit more, or drop the edge.',
          },
        )
      caps.set(entry, cap)
      added += cap - before
    }
    const needed = least(
      periodsPerDay * total([...caps.values()], cap => cap),
      funds.dailyMax + periodsPerDay * added,
    )
    const dailyMax = greatest(needed, funds.dailyMax)
    const named = [...wanted.keys()].map(String)
    const changes = await this.#allow(await this.#choose({ named }), { named }, dailyMax, caps)
    return dailyMax === funds.dailyMax ? changes : [this.#dailyMax(dailyMax), ...changes]
  }

  /** `named` are addresses or entries. An edge that has left the registry has only an entry. */
  async drop(named: readonly string[]): Promise<AccountChange> {
    const { terms, contracts } = this.state
    contracts.requireTerms()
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
    const gone = [...terms!.caps.keys()].filter(entry => !caps.has(entry))
    const dropped = [...gone, ...(terms!.dropped ?? [])].filter(entry =>
      all.some(edge => edge.entry === entry),
    )
    const nameOf = (entry: number) => all.find(edge => edge.entry === entry)?.address ?? `entry ${entry}`
    const title = `drop ${gone.map(nameOf).join(', ')}`
    return this.#terms(title, [termsCall({ ...terms!, from: 0, caps, dropped })])
  }

  /** Without labels, it accepts all names that the owner has. */
  async accept(labels: readonly string[]): Promise<AccountChange[]> {
    this.state.contracts.requireTerms()
    const names = labels.length > 0 ? labels : await this.#unaccepted()
    const { reader, addresses } = this.chain
    for (const label of labels)
      if ((await readName(reader, addresses, label)).owner !== this.state.payer)
        throw new Fault('input/invalid', `${this.state.payer} does not own the name ${label}.`, {
          hint: `\`inxt name show ${label}\` prints its owner, who alone can pay for it.`,
        })
    return this.#acceptances(names)
  }

  async #choose({ named = [], isKeeping, ...given }: EdgeChoice): Promise<Candidate[]> {
    const { payer, contracts, terms } = this.state
    const [all, periodS] = await Promise.all([paidEdges(this.chain, contracts), contracts.periodS()])
    const dead = await findDead(all)
    const live = all.filter(edge => !dead.has(edge))
    const examineAll = (edges: readonly PaidEdge[]) =>
      inBatches(edges, edge => examine(edge, live, periodS, this.chain.addresses.suffix))
    if (named.length > 0) return examineAll([...new Set(named.map(text => requireEdge(all, text)))])
    const kept = all.filter(({ entry }) => isKeeping && terms?.caps.has(entry))
    const pricesMax = { ...(isKeeping && terms?.pricesMax), ...given.pricesMax }
    const policy = { ...defaultPolicy, ...given, pricesMax }
    const waiting = live
      .filter(edge => edge.owner !== payer && !kept.includes(edge) && !terms?.dropped?.includes(edge.entry))
      .slice(0, Math.max(examinedMin, 10 * policy.count))
    const examined: Candidate[] = []
    while (waiting.length > 0 && kept.length + chooseEdges(examined, policy, kept).length < policy.count)
      examined.push(...(await examineAll(waiting.splice(0, batchSize))))
    return chooseEdges(examined, policy, kept)
  }

  /** Returns no change without edges. */
  async #allow(
    edges: readonly Candidate[],
    choice: EdgeChoice,
    dailyMax: bigint,
    raised?: ReadonlyMap<number, bigint>,
  ): Promise<AccountChange[]> {
    const { terms } = this.state
    if (edges.length === 0) return []
    const kept = choice.named?.length || choice.isKeeping ? terms : undefined
    const before = raised ?? kept?.caps ?? new Map<number, bigint>()
    const entries = edges.map(({ entry }) => entry)
    const { cap } = choice
    const caps =
      cap === undefined
        ? withEdges(before, entries, dailyMax)
        : new Map([...before, ...entries.map(entry => [entry, cap] as const)])
    const pricesMax = {
      ...highest([kept?.pricesMax ?? {}, ...edges.map(({ prices }) => prices)]),
      ...choice.pricesMax,
    }
    if (pricesInWords(pricesMax) === '')
      throw new Fault(
        'input/invalid',
        'These edges state no prices, or do not answer. Nothing was changed.',
        {
          hint: 'Free edges need no permission. Otherwise, name the prices that you accept with --price-max.',
        },
      )
    const names = terms === undefined ? await this.#unaccepted() : []
    const details = [...Map.groupBy(edges, ({ entry }) => caps.get(entry)!)].map(
      ([each, some]) =>
        `These edges may each bill ${amountText(each)} INXT a period: ${some.map(({ address }) => address).join(', ')}`,
    )
    const lowered = [...(terms?.caps ?? [])].filter(([entry, old]) => (caps.get(entry) ?? 0n) < old)
    for (const [to, some] of Map.groupBy(lowered, ([entry]) => caps.get(entry) ?? 0n))
      details.push(
        `The caps of these entries fall to ${amountText(to)} INXT: ${some.map(([entry]) => entry).join(', ')}`,
      )
    const daily = least(periodsPerDay * total([...caps.values()], each => each), dailyMax)
    details.push(
      `The highest prices are ${pricesInWords(pricesMax)}.`,
      `Traffic cannot be proved, so dishonest edges could take ${amountText(daysDefault * daily)} INXT in 30 days.`,
    )
    if (names.length > 0) details.push(`The account pays for these names: ${names.join(', ')}`)
    const first = this.#acceptCalls(names.slice(0, acceptedMax))
    const calls = [termsCall({ ...terms, from: 0, pricesMax, caps }), ...first]
    const title = `allow ${edges.length === 1 ? 'one edge' : `${edges.length} edges`} to bill`
    return [{ ...this.#terms(title, calls), details }, ...this.#acceptances(names.slice(acceptedMax))]
  }

  async #unaccepted(): Promise<string[]> {
    return (await this.names()).flatMap(({ name, isAccepted }) => (isAccepted ? [] : name))
  }

  #acceptances(names: readonly string[]): AccountChange[] {
    return Array.from({ length: Math.ceil(names.length / acceptedMax) }, (_, i) => {
      const some = names.slice(i * acceptedMax, (i + 1) * acceptedMax)
      return this.#terms(`pay for ${some.join(', ')}`, this.#acceptCalls(some))
    })
  }

  #acceptCalls(names: readonly string[]): string[] {
    const { suffixNode } = this.chain.addresses
    return names.map(name =>
      paymentInterface.encodeFunctionData('acceptName', [0, childNode(suffixNode, name)]),
    )
  }

  #dailyMax(amount: bigint): AccountChange {
    const title = `edges take at most ${amountText(amount)} INXT a day`
    return this.#funds(title, [fundsCall('setDailyMax', amount)])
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
export function requireEdge(all: readonly PaidEdge[], text: string): PaidEdge {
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
    lists.reduce((max, prices) => greatest(max, prices[name] ?? 0n), 0n)
  return Object.fromEntries(priceNames.map(name => [name, most(name)]))
}
