// Deletes the blocks that nothing refers to (docs/design/content.md). In a private network, they only take space from
// databases.
//
// A block is deleted if it has had no pin and no use since the previous round, and is below no name and no state that
// an upgrade has saved. In any doubt it stays, and gives way to new blocks as in an open network.

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { unlessMissing } from '../../base/io/file.ts'
import { parseCid } from '../dag/cid.ts'
import { doubtfulTtlMs } from '../replication/unreferenced-sites.ts'
import type { DiskStore } from './disk-store.ts'
import { blocksBelow, listedRoots } from './stored-references.ts'

export interface UnreferencedBlocksOptions {
  /** The data folder. */
  readonly folder: string
  readonly store: Pick<DiskStore, 'unpinned' | 'delete'>
  /** Returns the canonical roots of names and zones. Other edges may be responsible, so they need not be pinned. */
  readonly named: () => Iterable<string>
  /** Returns roots that stay until nothing else frees the disk, such as those of an expired name. */
  readonly spared: () => readonly string[]
  /** Whether the pins are right: all references are known, and nothing is arriving or incomplete. */
  readonly isSettled: () => boolean
  readonly isShortOfSpace: () => boolean
  /** Returns the milliseconds of a monotonic clock. */
  readonly now: () => number
}

const batchBlocks = 256

export class UnreferencedBlocks {
  readonly #options: UnreferencedBlocksOptions
  readonly #startedAt: number
  /** Blocks without a pin at the start. A list of pins may have been lost, or replaced by an older one. */
  readonly #doubtful: Set<string>
  #before: ReadonlyMap<string, number> = new Map()
  #wasShort = false

  /** The pins must have been restored. */
  constructor(options: UnreferencedBlocksOptions) {
    this.#options = options
    this.#startedAt = options.now()
    this.#doubtful = new Set(options.store.unpinned().keys())
  }

  /** Returns the number of deleted blocks. Fault config/unreadable. */
  async round(): Promise<number> {
    const { folder, store, named, spared, isSettled, isShortOfSpace, now } = this.#options
    const before = this.#before
    const unpinned = store.unpinned()
    this.#before = unpinned.size > 0 && isSettled() ? unpinned : new Map()
    if (now() >= this.#startedAt + doubtfulTtlMs) this.#doubtful.clear()
    const isShort = this.#before.size > 0 && isShortOfSpace()
    const staysShort = isShort && this.#wasShort
    this.#wasShort = isShort && before.size > 0
    const unused = [...this.#before].flatMap(([block, usedAt]) =>
      before.get(block) === usedAt && (isShort || !this.#doubtful.has(block)) ? block : [],
    )
    const saved = unused.length > 0 ? await rootsOfSavedStates(folder) : undefined
    if (saved === undefined) return 0
    const roots = [...named(), ...saved, ...(staysShort ? [] : spared())]
    const kept = await blocksBelow(join(folder, 'blocks'), roots, key => !unpinned.has(key))
    if (kept === undefined) return 0
    const due = unused.filter(block => !kept.has(block))
    let count = 0
    // The store forgets a whole batch before anything else runs, so no upload can begin to rely on it.
    while (due.length > 0 && isSettled()) {
      const results = await Promise.all(due.splice(-batchBlocks).map(block => store.delete(parseCid(block))))
      count += results.filter(Boolean).length
    }
    return count
  }
}

/** An upgrade saves the state without blocks, and so does the way back from it (cli/commands/upgrade/saved-data.ts). */
async function rootsOfSavedStates(data: string): Promise<string[] | undefined> {
  const folder = join(data, '.backup-upgrade')
  const entries = (await readdir(folder, { withFileTypes: true }).catch(unlessMissing)) ?? []
  const states = entries.filter(entry => entry.isDirectory())
  const lists = await Promise.all(states.map(({ name }) => listedRoots(join(folder, name))))
  return lists.every(list => list !== undefined) ? lists.flat() : undefined
}
