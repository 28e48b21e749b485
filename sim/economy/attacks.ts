// Runs attacks on one account, with the contracts on a development chain and the production figures.
//
// The owner deposits, lets the default policy choose the edges, and drops outliers once a week. The attacker's edges
// serve nothing. The attacker chooses their number, their IP prefixes, when they are registered, and how they bill.

import { Interface, type InterfaceAbi } from 'ethers/abi'
import type { Random } from '../../base/random.ts'
import type { ContractName } from '../../registry-contract/deployment/contract-addresses.ts'
import { deploymentPresets } from '../../registry-contract/deployment/parameters.ts'
import { compiled, type Devchain } from '../../registry-contract/io/deployment/testing-chain.ts'
import { createReader } from '../../registry-contract/io/wallet/contract-reader.ts'
import { inxtOf } from '../../registry-contract/io/wallet/pay-with-permit.ts'
import { type Bill, periodStart, weekPeriods } from '../../registry-contract/payments/bills.ts'
import {
  type Candidate,
  chooseEdges,
  defaultCap,
  defaultPolicy,
  outlierFactor,
  usualBeside,
} from '../../registry-contract/payments/choose-edges.ts'
import { termsCall } from '../../registry-contract/payments/io/payment-contract.ts'
import { PaymentContracts } from '../../registry-contract/payments/io/read-payments.ts'

export const timings = [
  'before the honest edges',
  'after the honest edges',
  'after the owner has chosen',
] as const
/** With the last style, the statements show nothing until the edges bill. */
export const styles = ['every cap, weekly', 'below the outliers, weekly', 'every cap, at the end'] as const

export interface Attack {
  readonly honestEdges: number
  readonly edges: number
  readonly networks: number
  readonly registered: (typeof timings)[number]
  readonly bills: (typeof styles)[number]
}

/** Amounts over 30 days. */
export interface Outcome extends Attack {
  readonly allowedEdges: number
  readonly takenInxt: number
  /** Sum of the owner's caps for the attacker's edges. */
  readonly capsInxt: number
  /** Interest that the stakes would earn elsewhere. */
  readonly costInxt: number
  readonly gainInxt: number
}

const { payments, edges: stakes } = deploymentPresets.production
const { periodS } = payments
const monthPeriods = 120
const interestPerYear = 0.05
const prices = { gb: 10n ** 16n }

const inxt = (wei: bigint): number => Number(wei / 10n ** 9n) / 1e9
const hexOf = (value: number, bytes: number): string => `0x${value.toString(16).padStart(2 * bytes, '0')}`
const payer = hexOf(0xa11ce, 20)
const loot = hexOf(0xbad, 20)

interface Edge extends Candidate {
  readonly peerKey: string
}

interface Month {
  readonly ring: readonly Edge[]
  readonly chosen: readonly Edge[]
  readonly cap: bigint
  /** The first period begins at this second. */
  readonly first: number
}

export class Economy {
  readonly #chain: Devchain
  readonly #contracts: PaymentContracts
  readonly #random: Random
  readonly #dailyMax: bigint
  readonly #older: Edge[] = []
  readonly #honest: Edge[] = []
  readonly #younger: Edge[] = []

  /** The chain must have the production figures for payments. `deposit` is in INXT wei. */
  static async open(
    chain: Devchain,
    random: Random,
    { deposit, edgesMax, honestMax }: { deposit: bigint; edgesMax: number; honestMax: number },
  ): Promise<Economy> {
    const economy = new Economy(chain, random, deposit / 30n)
    await chain.rpc.call('anvil_autoImpersonateAccount', [true])
    await economy.#register(economy.#older, edgesMax, loot)
    await economy.#register(economy.#honest, honestMax, payer)
    await economy.#register(economy.#younger, edgesMax, loot)
    await economy.#fund(payer, 'PaymentAccounts', deposit)
    await economy.#call(payer, 'PaymentAccounts', 'deposit', payer, deposit)
    await economy.#call(payer, 'PaymentAccounts', 'setDailyMax', economy.#dailyMax)
    return economy
  }

  private constructor(chain: Devchain, random: Random, dailyMax: bigint) {
    this.#chain = chain
    this.#contracts = new PaymentContracts(chain)
    this.#random = random
    this.#dailyMax = dailyMax
  }

  /** The chain is the same afterwards. */
  async run(attack: Attack): Promise<Outcome> {
    const { rpc, addresses } = this.#chain
    const reader = createReader({ rpc, chainId: addresses.chainId })
    const snapshot = await rpc.call('evm_snapshot', [])
    const ring = (attack.registered === timings[0] ? this.#older : this.#younger)
      .slice(0, attack.edges)
      .map((edge, i) => ({ ...edge, address: `198.19.${i % attack.networks}.${i + 1}` }))
    const honest = this.#honest.slice(0, attack.honestEdges)
    const chosen = chooseEdges(
      attack.registered === timings[2] ? honest : [...honest, ...ring],
      defaultPolicy,
    )
    const cap = defaultCap(this.#dailyMax, chosen.length)
    const allowedEdges = ring.filter(edge => chosen.includes(edge)).length
    await this.#month(attack, {
      ring,
      chosen,
      cap,
      first: periodStart(await reader.now(), periodS) + 3 * periodS,
    })
    const takenInxt = inxt(await inxtOf(reader, addresses.contracts.InxtToken.address, loot))
    await rpc.call('evm_revert', [snapshot])
    const lockedYears = (monthPeriods * periodS + stakes.unbondingS) / (365 * 86_400)
    const costInxt = attack.edges * inxt(stakes.stakeMin) * interestPerYear * lockedYears
    const capsInxt = inxt(cap * BigInt(allowedEdges * monthPeriods))
    return { ...attack, allowedEdges, takenInxt, capsInxt, costInxt, gainInxt: takenInxt - costInxt }
  }

  async #month({ bills }: Attack, { ring, chosen, cap, first }: Month): Promise<void> {
    let allowed = chosen
    const setTerms = () => {
      const caps = new Map(allowed.map(({ entry }) => [entry, cap]))
      return this.#send(payer, this.#contracts.payments, termsCall({ from: 0, pricesMax: prices, caps }))
    }
    // Honest edges use 5 to 15 % of their caps.
    const usual = (): bigint => (cap * BigInt(Math.round(500 + 1000 * this.#random.next()))) / 10_000n
    const stated = [cap, (cap / 20n) * BigInt(outlierFactor), 0n][styles.indexOf(bills)]!
    await this.#warp(first - periodS)
    await setTerms()
    const unsent: (Bill & { edge: Edge })[] = []
    for (let done = 0; done < monthPeriods; done += weekPeriods) {
      const periods = Math.min(weekPeriods, monthPeriods - done)
      const [start, end] = [first + done * periodS, first + (done + periods) * periodS]
      // In the first week, every edge tries to bill, whether it is allowed or not.
      for (const edge of ring.filter(one => done === 0 || allowed.includes(one)))
        unsent.push({ edge, payer, start, end, amount: (stated || cap) * BigInt(periods) })
      // The review runs in the last period of the week, so its terms apply to the next week.
      await this.#warp(end - 600)
      const traffic = allowed.map(edge => (ring.includes(edge) ? stated : usual()))
      allowed = allowed.filter((_, i) => usualBeside(traffic, i, outlierFactor) === undefined)
      await setTerms()
      await this.#warp(end)
      if (bills === styles[2] && done + periods < monthPeriods) continue
      for (const [edge, own] of Map.groupBy(unsent.splice(0), bill => bill.edge)) {
        const { to, data } = this.#contracts.claimCall(edge, own)
        await this.#send(edge.owner, to, data)
      }
    }
  }

  async #register(edges: Edge[], count: number, payout: string): Promise<void> {
    for (let i = 0; i < count; i++) {
      const number = 0x1000 + this.#older.length + this.#honest.length + this.#younger.length
      const peerKey = hexOf(number, 32)
      const owner = hexOf(number, 20)
      const endpoint = [hexOf(number, 4), hexOf(0, 16), 53, 80, 443, 4001]
      await this.#fund(owner, 'EdgeRegistry', stakes.stakeMin)
      await this.#call(owner, 'EdgeRegistry', 'register', peerKey, owner, payout, endpoint, stakes.stakeMin, [
        0,
        '0x',
      ])
      const { entry } = await this.#contracts.entryOf(peerKey, owner)
      edges.push({ peerKey, owner, entry, address: `198.18.${i}.1`, prices, score: 1 })
    }
  }

  async #fund(account: string, spender: ContractName, amount: bigint): Promise<void> {
    const chain = this.#chain
    await chain.rpc.call('anvil_setBalance', [account, `0x${(10n ** 21n).toString(16)}`])
    await this.#call((await chain.wallet(8)).address, 'InxtToken', 'transfer', account, amount)
    await this.#call(account, 'InxtToken', 'approve', chain.addresses.contracts[spender]!.address, amount)
  }

  async #call(from: string, to: ContractName, name: string, ...values: unknown[]): Promise<void> {
    const fragment = (await compiled())[to].abi.filter(one => one['name'] === name)
    const data = new Interface(fragment as unknown as InterfaceAbi).encodeFunctionData(name, values)
    await this.#send(from, this.#chain.addresses.contracts[to]!.address, data)
  }

  /** A transaction that the contract rejects is mined, too, and changes nothing. */
  async #send(from: string, to: string, data: string): Promise<void> {
    await this.#chain.rpc.call('eth_sendTransactionSync', [{ from, to, data, gas: '0x200000' }])
  }

  async #warp(time: number): Promise<void> {
    await this.#chain.rpc.call('evm_setNextBlockTimestamp', [time])
    await this.#chain.rpc.call('evm_mine', [])
  }
}
