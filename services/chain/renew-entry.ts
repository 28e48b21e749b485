// Renews this edge's entry in an open network, and warns while there is still time to send it gas.

import { backoffDelayMs } from '../../base/backoff.ts'
import { isFault, withoutFault } from '../../base/fault.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
import { quantity } from '../../registry-contract/io/log-reader.ts'
import { readLayer1Fee } from '../../registry-contract/io/wallet/fees.ts'
import { lapseMs, renewalGas, renewalMs } from '../../registry-contract/names/lapse.ts'
import type { EdgeEntry } from '../../registry-contract/names/registry-state.ts'
import type { Problems } from '../health/problems.ts'

export interface RenewalOptions {
  /** Returns the entry if it names this server. */
  readonly entry: () => EdgeEntry | undefined
  /** Returns the time of the newest block, or undefined while the chain cannot be read. */
  readonly chainTime: () => number | undefined
  readonly renewedAt: (entry: EdgeEntry) => Promise<number | undefined>
  /** Sends the transaction. Throws a Fault if it fails. */
  readonly renew: (entry: EdgeEntry) => Promise<void>
  readonly endpoint: () => Pick<Rpc, 'call'>
  readonly chainId: number
  readonly problems: Pick<Problems, 'set'>
  readonly now: () => number
}

/** Two months of warning. */
const renewalsMin = 8n
const retryMs = { min: 15_000, max: 600_000 }
/** An endpoint that hides the renewal must not make the edge spend its gas on repeating it. */
const repeatMs = 86_400_000
const balanceMs = { enough: 3_600_000, short: 60_000 }
/** Gas that costs `factor` times as much as at the last renewal is waited out, until `spareMs` before the lapse. */
const spike = { factor: 3n, spareMs: renewalMs }

const weiOf = (answer: unknown): bigint | undefined =>
  /^0x[0-9a-f]{1,64}$/i.test(`${answer}`) ? BigInt(`${answer}`) : undefined
const dayOf = (date: number): string => new Date(date).toISOString().slice(0, 10)

export class EntryRenewal {
  readonly #options: RenewalOptions
  /** The last attempt, and the renewal that it was to replace. */
  #attempt: { readonly block: number | undefined; readonly againAt: number } | undefined
  #tries = 0
  #failure: string | undefined
  #shortage: string | undefined
  #priceAt = Number.NEGATIVE_INFINITY
  #balanceAt = Number.NEGATIVE_INFINITY

  constructor(options: RenewalOptions) {
    this.#options = options
  }

  /** Call it every few seconds. */
  async check(): Promise<void> {
    const { entry: ownEntry, chainTime, renewedAt, problems, now } = this.#options
    const [entry, date] = [ownEntry(), chainTime()]
    if (entry === undefined) problems.set('renewal', undefined)
    if (entry === undefined || date === undefined) return
    const at = await renewedAt(entry).catch(withoutFault)
    if (at === undefined && entry.renewedBlock !== undefined) return
    if (at === undefined || date >= at + lapseMs - spike.spareMs) await this.#renew(entry)
    else if (date >= at + renewalMs) await this.#renewIfCheap(entry)
    else [this.#attempt, this.#failure, this.#tries, this.#priceAt] = [undefined, undefined, 0, 0]
    if (now() >= this.#balanceAt) await this.#checkBalance(entry)
    const tense = at !== undefined && date >= at + lapseMs ? 'lapsed' : 'lapses'
    const end = at === undefined ? '' : `, and ${tense} on ${dayOf(at + lapseMs)}`
    problems.set(
      'renewal',
      this.#failure ? `the entry of this edge could not be renewed${end} (${this.#failure})` : this.#shortage,
      this.#shortage && `Send ETH to ${entry.operatorKey}. The edge renews its entry automatically.`,
    )
  }

  async #renewIfCheap(entry: EdgeEntry): Promise<void> {
    const { now } = this.#options
    if (now() < this.#priceAt) return
    this.#priceAt = now() + retryMs.min
    if (!(await this.#isSpike(entry.renewedBlock!))) await this.#renew(entry)
  }

  async #isSpike(renewedBlock: number): Promise<boolean> {
    const baseFeeAt = async (block: string): Promise<bigint | undefined> => {
      const header = await this.#read('eth_getBlockByNumber', block, false)
      return weiOf((header as { baseFeePerGas?: unknown } | undefined)?.baseFeePerGas)
    }
    const [before, latest, tip = 0n] = await Promise.all([
      baseFeeAt(quantity(renewedBlock)),
      baseFeeAt('latest'),
      this.#read('eth_maxPriorityFeePerGas').then(weiOf),
    ])
    return before !== undefined && latest !== undefined && latest + tip > spike.factor * (before + tip)
  }

  #read(method: string, ...params: unknown[]): Promise<unknown> {
    return this.#options.endpoint().call(method, params).catch(withoutFault)
  }

  async #renew(entry: EdgeEntry): Promise<void> {
    const { renew, now } = this.#options
    const block = entry.renewedBlock
    if (this.#attempt !== undefined && this.#attempt.block === block && now() < this.#attempt.againAt) return
    try {
      await renew(entry)
      this.#failure = undefined
      this.#attempt = { block, againAt: now() + repeatMs }
    } catch (error) {
      this.#attempt = { block, againAt: now() + backoffDelayMs(retryMs.min, this.#tries++, retryMs.max) }
      if (!isFault(error)) throw error
      this.#failure = error.message.replace(/\.$/, '')
    }
    this.#balanceAt = now()
  }

  async #checkBalance({ operatorKey }: EdgeEntry): Promise<void> {
    const { endpoint, chainId, now } = this.#options
    const [balance, price, layer1Fee = 0n] = await Promise.all([
      this.#read('eth_getBalance', operatorKey, 'latest').then(weiOf),
      this.#read('eth_gasPrice').then(weiOf),
      readLayer1Fee(endpoint(), chainId).catch(withoutFault),
    ])
    this.#balanceAt = now() + balanceMs.short
    if (balance === undefined || price === undefined) return
    const isShort = balance < renewalsMin * (BigInt(renewalGas) * price + layer1Fee)
    this.#shortage = isShort
      ? `${operatorKey} has gas for fewer than ${renewalsMin} weekly renewals of this edge's entry`
      : undefined
    if (!isShort) this.#balanceAt = now() + balanceMs.enough
  }
}
