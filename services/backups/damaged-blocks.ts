// Reports damaged blocks. A cached block is rebuildable. A pinned one may be the only copy, so its site or its objects
// count as damaged until they are complete again, or no longer wanted.

import type { Damage } from '../../base/io/damage-marks.ts'
import { startInterval } from '../../base/io/interval.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import type { DiskStore } from '../../content/io/disk-store.ts'
import type { ObjectLists } from '../../content/io/object-lists.ts'
import type { PinnedSites } from '../../content/replication/pinned-sites.ts'
import type { StorageContext } from '../edge-context.ts'
import type { Finding } from '../health/warnings.ts'
import { labelOfSpace } from '../key-value/value-spaces.ts'

interface Pins {
  readonly pinnedSites: PinnedSites
  readonly objects: ObjectLists
}

type Context = Pick<StorageContext, 'damage' | 'log' | 'stack'>

export const blocksFolder = 'blocks/shards'
const reviewMs = 1000
/** A failing disk can damage millions of blocks. Each run keeps the files of this many, and logs as many singly. */
const detailedMax = 100

const lostBlockHint =
  'Other edges repair it automatically if they have a copy. Otherwise publish the same files again, or run ' +
  '`sudo inxt edge repair` on this server.'

/** The mark of a lost block names the whole folder, whose other blocks are intact. */
export function findingOf({ file, part, what }: Omit<Damage, 'hadPeers'>): Finding {
  return file === blocksFolder && part !== ''
    ? { subject: file, cause: `${what} is damaged or missing`, hint: lostBlockHint }
    : { subject: file, cause: `${file} is damaged (${what})` }
}

export class DamagedBlocks {
  readonly #context: Context
  #count = 0
  /** Blocks that were found before the pins were known. */
  #early: string[] | undefined = []

  constructor(context: Context) {
    this.#context = context
  }

  /** Returns whether to keep the file. */
  found(block: string, roots: readonly string[]): boolean {
    const { damage, log } = this.#context
    const count = ++this.#count
    if (count <= detailedMax || count % detailedMax === 0)
      log.warn({ block, roots, count }, 'a block on the disk is damaged or missing')
    if (roots.length > 0) return count <= detailedMax
    if (this.#early === undefined) damage.noteRepaired(blocksFolder)
    else this.#early.push(block)
    return false
  }

  lost({ pinnedSites, objects }: Pins, roots: readonly string[]): void {
    const { damage } = this.#context
    for (const root of roots.filter(pinnedSites.isPinned)) {
      pinnedSites.blockLost(parseCid(root))
      damage.mark(blocksFolder, `a file of the version ${root}`, root)
    }
    for (const space of objects.blockLost(roots))
      damage.mark(blocksFolder, `an object of ${labelOfSpace(space)}`, space)
  }

  /** Call it when the pins are restored. */
  start(pins: Pins, store: Pick<DiskStore, 'pinnedBy'>): void {
    const { damage, log, stack } = this.#context
    const { pinnedSites, objects } = pins
    for (const block of this.#early ?? []) {
      // A root without its own block pins nothing.
      this.lost(pins, [block, ...store.pinnedBy(parseCid(block)).map(formatCid)])
      for (const space of objects.spaces().filter(space => objects.of(space).roots().includes(block)))
        damage.mark(blocksFolder, `an object of ${labelOfSpace(space)}`, space)
      if (!damage.has(blocksFolder)) damage.noteRepaired(blocksFolder)
    }
    this.#early = undefined
    const isIncomplete = (part: string): boolean => {
      if (!objects.spaces().includes(part))
        return pinnedSites.isPinned(part) && !pinnedSites.isComplete(parseCid(part))
      const parts = objects.of(part)
      return parts.roots().some(root => !parts.isComplete(root))
    }
    for (const { part } of damage.list(blocksFolder))
      if (pinnedSites.isPinned(part) && isIncomplete(part)) pinnedSites.blockLost(parseCid(part))
    // A mark without a part covers the whole folder. Marks for single sites and objects replace it.
    if (damage.list(blocksFolder).some(({ part }) => part === '')) {
      this.lost(pins, pinnedSites.roots().pinned.map(formatCid).filter(isIncomplete))
      for (const space of objects.spaces().filter(isIncomplete))
        damage.mark(blocksFolder, `an object of ${labelOfSpace(space)}`, space)
      damage.resolve(blocksFolder, '')
    }
    const review = async (): Promise<void> => {
      for (const { part } of damage.list(blocksFolder))
        if (!isIncomplete(part)) damage.resolve(blocksFolder, part)
    }
    stack.defer(startInterval(reviewMs, review, err => log.error({ err }, 'reviewing damaged blocks failed')))
  }
}
