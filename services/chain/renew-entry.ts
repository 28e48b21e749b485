// Renews this edge's entry in an open network, and warns while there is still time to send it gas.

import { isFault, withoutFault } from '../../base/fault.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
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
  readonly problems: Pick<Problems, 'set'>
  readonly now: () => number
}

/** Two months of warning. */
const renewalsMin = 8n
const retryMs = { min: 15_000, max: 600_000 }
/** An endpoint that hides the renewal must not make the edge spend its gas on repeating it. */
const repeatMs = 86_400_000
const balanceMs = { enough: 3_600_000, short: 60_000 }

const dayOf = (date: number): string => new Date(date).toISOString().slice(0, 10)

export class EntryRenewal {
  readonly #options: RenewalOptions
  /** The last attempt, and the renewal that it was to replace. */
  #attempt: { readonly block: number | undefined; readonly againAt: number } | undefined
  #pauseMs = retryMs.min
  #failure: string | undefined
  #shortage: string | undefined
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
    if (at === undefined || date >= at + renewalMs) await this.#renew(entry)
    else [this.#attempt, this.#failure, this.#pauseMs] = [undefined, undefined, retryMs.min]
    if (now() >= this.#balanceAt) await this.#checkBalance(entry)
    const tense = at !== undefined && date >= at + lapseMs ? 'lapsed' : 'lapses'
    const end = at === undefined ? '' : `, and ${tense} on ${dayOf(at + lapseMs)}`
    problems.set(
      'renewal',
      this.#failure ? `the entry of this edge could not be renewed${end} (${this.#failure})` : this.#shortage,
      this.#shortage && `Send ETH to ${entry.operatorKey}. The edge renews its entry automatically.`,
    )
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
      this.#attempt = { block, againAt: now() + this.#pauseMs }
      this.#pauseMs = Math.min(2 * this.#pauseMs, retryMs.max)
      if (!isFault(error)) throw error
      this.#failure = error.message.replace(/\.$/, '')
    }
    this.#balanceAt = now()
  }

  async #checkBalance({ operatorKey }: EdgeEntry): Promise<void> {
    const { endpoint, now } = this.#options
    const read = async (method: string, ...params: string[]): Promise<bigint | undefined> => {
      const answer = await endpoint().call(method, params).catch(withoutFault)
      return /^0x[0-9a-f]{1,64}$/i.test(`${answer}`) ? BigInt(`${answer}`) : undefined
    }
    const [balance, price] = await Promise.all([
      read('eth_getBalance', operatorKey, 'latest'),
      read('eth_gasPrice'),
    ])
    this.#balanceAt = now() + balanceMs.short
    if (balance === undefined || price === undefined) return
    const isShort = balance < renewalsMin * BigInt(renewalGas) * price
    this.#shortage = isShort
      ? `${operatorKey} has gas for fewer than ${renewalsMin} weekly renewals of this edge's entry`
      : undefined
    if (!isShort) this.#balanceAt = now() + balanceMs.enough
  }
}
