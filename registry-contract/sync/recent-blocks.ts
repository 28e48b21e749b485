// Reads the newest blocks into a registry, with a number of requests that does not grow with the block rate.
//
// One or two blocks are read by their hashes (EIP-234), which no endpoint can answer with the logs of another block.
// More blocks are read as one range. Behind one URL are many nodes, and one that lags or is on another fork answers a
// range with other logs and without an error. So the next rounds include that range in theirs, and replace its logs
// if they were wrong.

import { isFault } from '../../base/fault.ts'
import type { Changes, Registry } from '../names/registry.ts'
import type { BlockRef } from '../names/undo-log.ts'
import type { Chain, FollowedChain } from './endpoint-quorum.ts'
import type { Header, MinedLog } from './parse-answers.ts'

export interface RecentOptions {
  readonly chain: FollowedChain
  readonly addresses: readonly string[]
  /** Number of blocks that the registry can undo. */
  readonly depthMax: number
}

type Notify = (changes: readonly Changes[]) => void

const byHashMax = 2
/** Number of rounds in which a range is read again. */
const rereads = 5
/** Blocks that are requested at the same time. */
const together = 8

const keyOf = ({ blockHash, blockIndex }: MinedLog): string => `${blockHash} ${blockIndex}`

/** Returns whether `known` is still part of the chain. */
export async function holds(chain: Pick<Chain, 'block'>, known: BlockRef): Promise<boolean> {
  return (await chain.block(known.number))?.hash === known.hash
}

/** Applies the blocks that have logs, and `last`, which the next blocks must follow. It stops at a mismatch. */
export function applyRange(target: Registry, last: Header, logs: readonly MinedLog[]): Changes[] {
  const byBlock = Map.groupBy(logs, log => log.blockNumber)
  const ending = byBlock.get(last.number) ?? []
  if (ending.some(log => log.blockHash !== last.hash)) return []
  byBlock.delete(last.number)
  const changes = [...byBlock].map(([number, logs]) => {
    const head = target.head()
    const parentHash = head?.number === number - 1 ? head.hash : ''
    return target.apply({ number, hash: logs[0]!.blockHash, parentHash, logs })
  })
  const head = target.head()
  if (head?.number === last.number - 1 && head.hash !== last.parentHash) return changes
  return [...changes, target.apply({ ...last, logs: ending })]
}

export class RecentBlocks {
  readonly #options: RecentOptions
  /** First block read in each recent round; Infinity if it read none. */
  #starts: number[] = []
  /** Logs already applied from the blocks that will be read again. */
  readonly #applied = new Map<string, BlockRef>()

  constructor(options: RecentOptions) {
    this.#options = options
  }

  /** Applies the blocks from `from` to `latest`, and stops if the chain changed. */
  async read(target: Registry, latest: Header, from: number, notify: Notify): Promise<void> {
    const isRange = latest.number - from >= byHashMax
    const oldest = latest.number - this.#options.depthMax + 1
    const start = Math.max(oldest, Math.min(from, ...this.#starts))
    for (const [key, { number }] of this.#applied)
      if (number < start || number >= from) this.#applied.delete(key)
    if (!isRange) {
      await this.#readByHash(target, latest, from, notify)
      if (target.head()?.hash !== latest.hash) return
    }
    let first = Number.POSITIVE_INFINITY
    try {
      if (isRange || start < from) first = await this.#readRange(target, latest, start, notify)
    } catch (error) {
      if (!isFault(error, 'bytes/too-large')) throw error
      this.#starts = []
      if (isRange) await this.#readByHash(target, latest, from, notify)
    }
    this.#starts = [...this.#starts, first].slice(-rereads)
  }

  /** Returns the first block that it applied, or Infinity. */
  async #readRange(target: Registry, latest: Header, start: number, notify: Notify): Promise<number> {
    const { chain, addresses } = this.#options
    const logs = await chain.logsUpTo(start, latest, addresses)
    if (logs === undefined) return Number.POSITIVE_INFINITY
    const headNumber = (): number => target.head()?.number ?? start - 1
    const isSame = await this.#wereApplied(logs.filter(log => log.blockNumber <= headNumber()))
    const undone = isSame ? undefined : target.rewindTo(start - 1)
    if (undone) this.#applied.clear()
    const from = Math.max(start, headNumber() + 1)
    if (from > latest.number) return Number.POSITIVE_INFINITY
    const fresh = logs.filter(log => log.blockNumber >= from)
    this.#note(fresh)
    notify([...(undone ? [undone] : []), ...applyRange(target, latest, fresh)])
    return from
  }

  async #wereApplied(logs: readonly MinedLog[]): Promise<boolean> {
    const keys = new Set(logs.map(keyOf))
    if (!keys.isSubsetOf(this.#applied)) return false
    // If a missing log is in a block of the chain, then the new answer is the incomplete one.
    const missing = [...this.#applied].filter(([key]) => !keys.has(key))
    const blocks = new Map(missing.map(([, block]) => [block.hash, block]))
    for (const block of blocks.values()) if (!(await holds(this.#options.chain, block))) return false
    return true
  }

  async #readByHash(target: Registry, latest: Header, from: number, notify: Notify): Promise<void> {
    const { chain, addresses } = this.#options
    const read = async (number: number): Promise<{ header: Header; logs: MinedLog[] } | undefined> => {
      const header = number === latest.number ? latest : await chain.block(number)
      if (header?.number !== number) return undefined
      const logs = await chain.logsOf(header.hash, addresses)
      return logs.every(log => log.blockHash === header.hash) ? { header, logs } : undefined
    }
    for (let first = from; first <= latest.number; first += together) {
      const numbers = Array.from(
        { length: Math.min(together, latest.number - first + 1) },
        (_, i) => first + i,
      )
      for (const block of await Promise.all(numbers.map(read))) {
        const head = target.head()
        const fits =
          block && (head?.number !== block.header.number - 1 || head.hash === block.header.parentHash)
        if (!fits) return
        this.#note(block.logs)
        notify([target.apply({ ...block.header, logs: block.logs })])
      }
    }
  }

  #note(logs: readonly MinedLog[]): void {
    for (const log of logs) this.#applied.set(keyOf(log), { number: log.blockNumber, hash: log.blockHash })
  }
}
