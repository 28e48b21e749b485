// Stores the parts of a site's objects as pinned-sites.ts stores versions: each is a root, in a list of its own.
//
// Other edges name these roots, and could name that of a site. So the pins belong to a hash of the space and the root.

import type { CID } from 'multiformats/cid'
import { utf8 } from '../../base/bytes.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { inSlice } from '../../base/io/yield.ts'
import type { Block } from '../dag/block.ts'
import { buildFile } from '../dag/build-dag.ts'
import { cidOf, dagPbCodec, formatCid, parseCid, rawCodec } from '../dag/cid.ts'
import { walk } from '../dag/walk-blocks.ts'
import type { BlockStore } from '../store/block-store.ts'
import { createPinnedSites, type PinnedRootsFile, type PinnedSites } from './pinned-sites.ts'

export interface OtherCopies {
  /** Returns verified bytes. Fault content/missing. */
  download(cid: CID, signal: AbortSignal): Promise<Uint8Array>
  /** Called when the disk has lost a block of a part. */
  onLost(): void
}

/** Pinned share of the store at which objects are refused. The rest is for site versions. */
export const pinnedShareMax = 0.75
const windowBlocks = 4
/** Enough for a part of 64 GiB. */
const blocksMax = 2 ** 18

export class PinnedObjects {
  readonly #space: string
  readonly #store: BlockStore
  readonly #pinned: PinnedSites
  readonly #owners = new Map<string, CID>()
  #drafts = 0
  #others: OtherCopies | undefined

  constructor(space: string, store: BlockStore, rootsFile: PinnedRootsFile) {
    this.#space = space
    this.#store = store
    this.#pinned = createPinnedSites({
      blocks: { getOfSite: (cid, { signal }) => this.get(cid, signal) },
      store: {
        ...store,
        pin: (root, cid) => store.pin(this.#ownerOf(root), cid),
        pinStored: (root, blocks) => store.pinStored(this.#ownerOf(root), blocks),
        unpin: root => {
          store.unpin(this.#ownerOf(root))
          this.#owners.delete(formatCid(root))
        },
      },
      rootsFile,
      windowBlocks,
      blocksMax,
      bytesMax: Number.POSITIVE_INFINITY,
      pause: inSlice,
    })
  }

  connect(others: OtherCopies): void {
    this.#others = others
  }

  /** Call it once, before anything can evict blocks. */
  restore(): Promise<void> {
    return this.#pinned.restore()
  }

  roots(): string[] {
    return this.#pinned.roots().pinned.map(formatCid)
  }

  isComplete(root: string): boolean {
    return this.bytesOf(root) !== undefined
  }

  areComplete(): boolean {
    const { complete, pinned } = this.#pinned.roots()
    return complete.length === pinned.length
  }

  bytesOf(root: string): number | undefined {
    return this.#pinned.bytesOf(root)
  }

  /** Blocks of other edges are not stored. Fault content/missing. */
  async get(cid: CID, signal: AbortSignal): Promise<Uint8Array> {
    return (await this.#store.get(cid)) ?? this.#others!.download(cid, signal)
  }

  /** Returns the root when the bytes are on the disk. Faults: store/full, state/unwritten, and those of `chunks`. */
  async add(chunks: AsyncIterable<Uint8Array>): Promise<string> {
    const store = this.#store
    const draft = cidOf(rawCodec, utf8(`${this.#space} draft ${this.#drafts++}`))
    const added: CID[] = []
    const put = async (block: Block): Promise<void> => {
      this.#requireRoom()
      added.push(block.cid)
      store.pin(draft, block.cid)
      await store.put(block)
    }
    try {
      const { cid } = await buildFile(chunks, put)
      await this.#pinned.pin(cid)
      added.length = 0
      return formatCid(cid)
    } finally {
      store.unpin(draft)
      for (const cid of added) await store.delete(cid)
    }
  }

  /** Resolves when a part is on the disk. Faults: store/full, state/unwritten, content/*, bytes/*. */
  async fetch(root: string, sizeBytes: number): Promise<void> {
    // The nodes of a file take about 50 bytes for each block.
    const bytesMax = 1.001 * sizeBytes + 1024
    const admit = ({ bytes }: { bytes: number }): void => {
      if (bytes > bytesMax) throw new Fault('bytes/too-large', `the part has more than ${sizeBytes} bytes`)
      this.#requireRoom()
    }
    await this.#pinned.pin(parseCid(root), { admit })
  }

  /** Deletes the blocks, unless something else pins them. Fault state/unwritten. */
  async release(root: string): Promise<void> {
    const blocks: CID[] = []
    const visit = async (cid: CID): Promise<Uint8Array | undefined> => {
      await inSlice()
      blocks.push(cid)
      return cid.code === dagPbCodec ? this.#store.get(cid) : undefined
    }
    await this.#pinned.release(parseCid(root))
    await walk({ root: parseCid(root), visit, blocksMax, windowBlocks }).catch(withoutFault)
    for (const cid of blocks) await this.#store.delete(cid)
  }

  /** Takes the owners of the pins of a block that the store has lost. Returns whether a part had it. */
  blockLost(owners: readonly string[]): boolean {
    let isAffected = false
    for (const [root, owner] of this.#owners) {
      if (!owners.includes(formatCid(owner))) continue
      this.#pinned.blockLost(parseCid(root))
      this.#others?.onLost()
      isAffected = true
    }
    return isAffected
  }

  #ownerOf(root: CID): CID {
    const key = formatCid(root)
    return this.#owners.getOrInsertComputed(key, () => cidOf(rawCodec, utf8(`${this.#space} ${key}`)))
  }

  #requireRoom(): void {
    const { pinnedBytes, bytesMax } = this.#store.usage()
    if (pinnedBytes > pinnedShareMax * bytesMax)
      throw new Fault('store/full', 'the edge has no space left for objects', {
        hint: 'Its operator must free space on the disk, or raise store.bytesMax.',
      })
  }
}
