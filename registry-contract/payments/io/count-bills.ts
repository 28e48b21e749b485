// Checks the events that an endpoint has listed against the contract, because endpoints omit events without saying so.
//
// PaymentAccounts numbers the events of each account, and knows the last number. Each bill is one of them, a charge.
// Browsers load this file, so it needs neither ethers nor Node.js.

import { withoutFault } from '../../../base/fault.ts'
import type { Rpc } from '../../io/json-rpc.ts'
import { type MinedLog, parseQuantity } from '../../sync/parse-answers.ts'
import { billsIn, chargedEvent, type PaymentContracts } from './read-payments.ts'

/** The logs of `accountFilter` and `billFilter`, as far back as `oldestBlock`. */
export interface PaymentLogs {
  readonly events: readonly MinedLog[]
  readonly bills: readonly MinedLog[]
  readonly oldestBlock: number
}

/** Maximum concurrent calls. */
const callsMax = 20
/** The events of powers have a name where the others have the payer. */
const addressTopic = /^0x0{24}([0-9a-f]{40})$/

const payerIn = (topic = ''): string => topic.replace(addressTopic, '0x$1')
const numberOf = ({ data }: MinedLog): number => Number(`0x${data.slice(-64)}`)

/** The methods throw the Faults of the chain. */
export class BillCount {
  readonly #rpc: Pick<Rpc, 'call'>
  readonly #contracts: PaymentContracts
  readonly #since: number
  /** Number of the last event of each account whose bills have not all been found. */
  readonly #open = new Map<string, number>()
  readonly #asked = new Set<string>()

  /** Only bills that were sent after the second `since` count. */
  constructor(rpc: Pick<Rpc, 'call'>, contracts: PaymentContracts, since: number) {
    this.#rpc = rpc
    this.#contracts = contracts
    this.#since = since
  }

  /** Call it before reading the logs, so that these include all that was counted. */
  async expect(payers: Iterable<string>): Promise<void> {
    const waiting = [...new Set(payers).difference(this.#asked)]
    const ask = async (payer: string): Promise<void> => {
      this.#asked.add(payer)
      const { sequence, chargedAt } = await this.#contracts.activity(payer)
      if (chargedAt > this.#since) this.#open.set(payer, sequence)
    }
    while (waiting.length > 0) await Promise.all(waiting.splice(0, callsMax).map(ask))
  }

  /** Whether the logs have all bills of the expected accounts, and of those that they name. */
  async isComplete({ events, bills, oldestBlock }: PaymentLogs): Promise<boolean> {
    const ofAccounts = events.filter(({ topics }) => addressTopic.test(topics[1] ?? ''))
    const byPayer = Map.groupBy(ofAccounts, ({ topics }) => payerIn(topics[1]))
    await this.expect([...byPayer.keys(), ...billsIn(bills, {}).map(({ payer }) => payer)])
    const billed = new Set(bills.map(({ blockNumber }) => blockNumber))
    for (const [payer, last] of this.#open) {
      const numbered = new Map(byPayer.get(payer)?.map(log => [numberOf(log), log]))
      const isWhole = (log?: MinedLog) =>
        log && (log.topics[0] !== chargedEvent || billed.has(log.blockNumber))
      let lacking = last
      while (isWhole(numbered.get(lacking))) lacking--
      const next = numbered.get(lacking) ?? numbered.get(lacking + 1)
      const isIrrelevant =
        lacking === 0 ||
        (next !== undefined && (await this.isOld(next.blockNumber))) ||
        (await this.#precedes(payer, lacking, oldestBlock))
      if (!isIrrelevant) return false
      this.#open.delete(payer)
    }
    return true
  }

  /** An endpoint that keeps old state can confirm that an event lies before the blocks that were read. */
  async #precedes(payer: string, number: number, block: number): Promise<boolean> {
    if (!(await this.isOld(block))) return false
    const then = await this.#contracts.activity(payer, block).catch(withoutFault)
    return then !== undefined && then.sequence >= number
  }

  /** Whether the bills of this block no longer count. */
  async isOld(block: number): Promise<boolean> {
    const header = await this.#rpc.call('eth_getBlockByNumber', [`0x${block.toString(16)}`, false])
    const { timestamp } = (header ?? {}) as { timestamp?: unknown }
    return timestamp !== undefined && parseQuantity(timestamp, 'time') <= this.#since
  }
}
