// The interface of a block store: a set of verified blocks with a maximum size, and pins.
//
// The same interface serves files on one machine, memory in tests, and object storage that many machines share. A pin
// belongs to a root: a block stays until every root that pins it is unpinned. A block can be pinned before it is
// stored, so that it cannot be evicted between its arrival and its pin.

import type { CID } from 'multiformats/cid'
import type { StoredFile } from '../../base/file-part.ts'
import type { Block } from '../dag/block.ts'

export type Usage = {
  readonly blocks: number
  /** Occupied space. Blocks are rounded up to the allocation unit of the medium. */
  readonly bytes: number
  readonly bytesMax: number
  readonly pinnedBytes: number
}

export type PinnedBlocks = {
  readonly bytes: number
  /** Bytes of the blocks that no root pinned before. */
  readonly addedBytes: number
  readonly absent: readonly string[]
}

export interface BlockStore {
  has(cid: CID): Promise<boolean>
  /** Size of the block without reading it; undefined if absent. */
  sizeBytes(cid: CID): Promise<number | undefined>
  /** Undefined if absent. A damaged block is removed, counted, and absent. */
  get(cid: CID): Promise<Uint8Array | undefined>
  /** Lends what `get` returns (`lendBytes`), unless that needs waiting. `cid` is written as by `formatCid`. */
  getNow?(cid: string): Uint8Array | undefined
  /** The file of a verified block, which counts as a use; undefined if there is none. `get` works in any case. */
  file?(cid: CID): StoredFile | undefined
  /**
   * Throws `content/mismatch`, `bytes/too-large` or `store/full`, and does not store the block then. `isCommon` is a
   * hint for eviction: other edges store the block as well. The caller may free the bytes afterwards.
   */
  put(block: Block, isCommon?: boolean): Promise<void>
  /**
   * Resolves when all stored blocks survive a power cut. Call it once for many blocks, before anybody is told that they
   * are here. Throws `store/full` or `state/unwritten`.
   */
  flush(): Promise<void>
  /** Verifies a block as `get` does, but does not count as a use. Returns its size; undefined if absent. */
  check(cid: CID): Promise<number | undefined>
  /** The canonical CIDs of all blocks, in no order. */
  keys(): readonly string[]
  /** Returns false if the block is absent or pinned. */
  delete(cid: CID): Promise<boolean>
  /** Returns true if no root pinned the block before. */
  pin(root: CID, cid: CID): boolean
  /** Pins those of these blocks that are stored, given by their canonical CIDs: quicker than `pin` for each. */
  pinStored(root: CID, blocks: readonly string[]): PinnedBlocks
  /** Removes every pin of this root. The blocks stay until their space is needed. */
  unpin(root: CID): void
  usage(): Usage
}
