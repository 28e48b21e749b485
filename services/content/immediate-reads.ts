// Resolves paths and reads files of one block without a promise, if this machine has the blocks.

import type { CID } from 'multiformats/cid'
import { endLoan } from '../../base/buffer-pool.ts'
import { formatCid, parseCid, rawCodec } from '../../content/dag/cid.ts'
import type { Decoder } from '../../content/dag/decode-node.ts'
import { resolvePathNow } from '../../content/dag/resolve-path.ts'
import type { DenyChecks } from '../../content/deny/deny-checks.ts'
import type { Blocks } from '../../content/store/get-block.ts'
import type { Resolved } from '../../edge/dependencies.ts'
import { memoized } from '../../edge/semantics/memoized.ts'

interface Sources {
  readonly blocks: Pick<Blocks, 'inMemory'> & Partial<Pick<Blocks, 'fromDisk'>>
  readonly denied:
    | (Pick<DenyChecks, 'hasPath' | 'hasBlock'> & Partial<Pick<DenyChecks, 'hasRoot'>>)
    | undefined
}

export const parseRoot = memoized(parseCid)

export class ImmediateReads {
  readonly #sources: Sources
  readonly #decode: Decoder
  /** A request needs the block of a file for its size, and then for its body. It is read once. */
  #leaf: { readonly key: string; readonly bytes: Uint8Array; readonly isCached: boolean } | undefined

  constructor(sources: Sources, decode: Decoder) {
    this.#sources = sources
    this.#decode = decode
  }

  /** Returns undefined for refusals too. */
  resolve(root: string, path: string): Resolved | undefined {
    const { denied } = this.#sources
    if (denied?.hasRoot?.(root) || denied?.hasPath(root, path)) return undefined
    const found = resolvePathNow(cid => this.#block(cid, root), parseRoot(root), path, this.#decode)
    if (found === undefined || found.kind === 'missing') return found
    const cid = formatCid(found.cid)
    if (found.kind === 'directory') return { kind: 'directory', cid }
    return denied?.hasBlock(found.cid) ? undefined : { kind: 'file', cid, sizeBytes: found.sizeBytes }
  }

  inMemory(key: string): Uint8Array | undefined {
    if (this.#leaf?.key !== key) return this.#sources.blocks.inMemory(key)
    return this.#leaf.isCached ? this.#takeLeaf() : undefined
  }

  fromDisk(root: string, key: string): Uint8Array | undefined {
    return this.#leaf?.key === key ? this.#takeLeaf() : this.#sources.blocks.fromDisk?.(key, root)
  }

  /** Keeps a block that a slower look-up has read from the disk. */
  setLeaf(key: string, bytes: Uint8Array): void {
    this.#leaf = { key, bytes, isCached: false }
  }

  #takeLeaf(): Uint8Array {
    const { bytes } = this.#leaf!
    this.#leaf = undefined
    return bytes
  }

  #block(cid: CID, root: string): Uint8Array | undefined {
    const { blocks, denied } = this.#sources
    if (denied?.hasBlock(cid)) return undefined
    const key = formatCid(cid)
    // The decoder keeps the bytes of a node, and counts their length, not that of a pooled buffer.
    if (cid.code !== rawCodec)
      return this.#decode.blockOf(key) ?? (blocks.inMemory(key) ?? blocks.fromDisk?.(key, root))?.slice()
    if (this.#leaf !== undefined) endLoan(this.#takeLeaf())
    const cached = blocks.inMemory(key)
    const bytes = cached ?? blocks.fromDisk?.(key, root)
    this.#leaf = bytes && { key, bytes, isCached: cached !== undefined }
    return bytes
  }
}
