// Reads the built-in chain backwards, with the sender and the time of each transaction. Ethereum's methods would need
// three requests for each of them, and cannot begin at the end.

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { hex, type Infer, wholeNumber } from '../../base/schema.ts'
import type { Rpc } from '../io/rpc-endpoint.ts'
import type { Log } from '../names/decode-events.ts'

export const newestMethod = 'inxt_newestTransactions'
const blocksMax = 100
const listMax = 100
/** Only the value of a text record is longer. */
export const logBytesMax = 1024

/** A transaction must have one of the senders, or a log with one of the subjects. Without both, all match. */
export const newestFilterSchema = v.object({
  senders: v.pipe(v.array(hex(20)), v.maxLength(listMax)),
  /** Second topics of logs: the node of a name, or the hash of a domain. */
  subjects: v.pipe(v.array(hex(32)), v.maxLength(listMax)),
  /** First topic of a log that a sender's transaction must have, as the latest such log for its subject. */
  latestOf: v.optional(hex(32)),
  /** Exclusive upper bound for the block number. */
  before: wholeNumber,
  count: v.pipe(wholeNumber, v.maxValue(blocksMax)),
})
export type NewestFilter = Infer<typeof newestFilterSchema>

export interface PastTransaction {
  readonly block: number
  /** Block time in ms since the epoch. */
  readonly at: number
  readonly from: string
  readonly to: string | null
  /** Truncated after two argument words. */
  readonly input: string
  readonly logs: readonly Log[]
}

/** Yields the newest first, and asks for `count` blocks at a time. Lists may have any length. Faults of the chain. */
export async function* newestTransactions(
  rpc: Pick<Rpc, 'request'>,
  wanted: Partial<NewestFilter>,
): AsyncGenerator<PastTransaction> {
  const { senders = [], subjects = [], latestOf } = wanted
  const count = Math.min(wanted.count ?? blocksMax, blocksMax)
  const parts = Math.max(1, Math.ceil(Math.max(senders.length, subjects.length) / listMax))
  for (let before = wanted.before ?? Number.MAX_SAFE_INTEGER; ;) {
    const blocks = new Map<number, PastTransaction[]>()
    for (let part = 0; part < parts; part++) {
      const cut = (list: readonly string[]): string[] => list.slice(part * listMax, (part + 1) * listMax)
      const page = await ask(rpc, { senders: cut(senders), subjects: cut(subjects), latestOf, before, count })
      for (const [block, list] of Map.groupBy(page, one => one.block)) blocks.set(block, list)
    }
    const numbers = [...blocks.keys()].filter(block => block < before).sort((a, b) => b - a)
    for (const block of numbers.slice(0, count)) yield* blocks.get(block)!
    if (numbers.length < count) return
    before = numbers[count - 1]!
  }
}

async function ask(rpc: Pick<Rpc, 'request'>, filter: NewestFilter): Promise<PastTransaction[]> {
  const answer = await rpc.request(newestMethod, [filter])
  if ('result' in answer) return answer.result as PastTransaction[]
  throw new Fault('chain/unreachable', `The built-in chain refused ${newestMethod}.`)
}
