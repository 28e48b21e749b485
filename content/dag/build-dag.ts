// Builds the blocks of files and directories exactly as `ipfs add --cid-version=1 -r`, so that a folder has the same
// CID everywhere.
//
// The CID depends on: chunks of 256 KiB, raw leaves, a balanced tree with 174 links a node, basic directories until
// names and CIDs exceed 256 KiB and a HAMT above, no mode and no modification time. (These are kubo's legacy defaults
// for CIDv1; IPIP-499 names the parameters. The threshold is ">", as in boxo since its size estimation modes; older
// releases used ">=".)
//
// Memory is limited to one chunk and 174 links for each level of the tree: a full level becomes one node of the level
// above at once. A list of all leaves would be simpler, and would take 80 bytes for each chunk.

import type { CID } from 'multiformats/cid'
import { concatBytes } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { type Block, blockOf, type Sink } from './block.ts'
import { rawCodec } from './cid.ts'
import { byName, encodeNode, type Link } from './decode-node.ts'
import {
  buildTrie,
  isTrie,
  murmurCode,
  shardFanout,
  slotBits,
  slotLabel,
  type Trie,
} from './sharded-directory.ts'

export const chunkBytes = 256 * 1024
const linksMax = 174
const basicBytesMax = 256 * 1024
/** NAME_MAX of Linux, macOS and Windows. */
const nameBytesMax = 255

export type Built = {
  readonly cid: CID
  /** Size of this block and all blocks below it (Tsize in dag-pb). */
  readonly totalBytes: number
}

type Part = Built & { readonly fileBytes: number }

const empty = new Uint8Array(0)

/**
 * `pieces` may have any size. They are referenced until their block is built, so the source must not overwrite them.
 * The chunk size changes the CID.
 */
export function buildFile(
  pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  sink: Sink,
  chunkSizeBytes = chunkBytes,
): Promise<Built> {
  async function* leaves(): AsyncGenerator<Built> {
    for await (const chunk of chunks(pieces, chunkSizeBytes)) yield await leaf(chunk, sink)
  }
  return joinLeaves(leaves(), sink)
}

/** Builds the nodes above the leaves of a file. */
export async function joinLeaves(leaves: AsyncIterable<Built> | Iterable<Built>, sink: Sink): Promise<Built> {
  /** levels[0] has the leaves. A full level becomes one part of the next level. */
  const levels: { open: Part[]; count: number }[] = []
  const add = async (depth: number, part: Part): Promise<void> => {
    const level = (levels[depth] ??= { open: [], count: 0 })
    level.open.push(part)
    level.count++
    if (level.open.length === linksMax) await fold(depth)
  }
  const fold = async (depth: number): Promise<void> => {
    const parts = levels[depth]!.open.splice(0)
    await add(depth + 1, await parent(parts, sink))
  }
  for await (const { cid, totalBytes } of leaves) await add(0, { cid, totalBytes, fileBytes: totalBytes })
  if (levels.length === 0) return leaf(empty, sink)
  for (let depth = 0; ; depth++) {
    const level = levels[depth]!
    if (level.count === 1) return built(level.open[0]!)
    if (level.open.length > 0) await fold(depth)
  }
}

/**
 * `entries` may have any order. Throws `content/unsupported` for duplicate names and names that no path can contain.
 */
export async function buildDirectory(
  entries: readonly (Built & { readonly name: string })[],
  sink: Sink,
): Promise<Built> {
  checkNames(entries)
  const estimateBytes = entries.reduce(
    (sum, entry) => sum + Buffer.byteLength(entry.name) + entry.cid.byteLength,
    0,
  )
  if (estimateBytes > basicBytesMax) return buildShard(buildTrie(entries), sink)
  const links = [...entries].sort(byName)
  return put(encodeNode({ kind: 'directory', data: empty, blockSizes: [] }, links), links, sink)
}

async function buildShard(trie: Trie<Link>, sink: Sink): Promise<Built> {
  const links: Link[] = []
  for (const [slot, occupant] of [...trie.slots].sort(([a], [b]) => a - b)) {
    const { cid, totalBytes } = isTrie(occupant) ? await buildShard(occupant, sink) : occupant
    links.push({ name: slotLabel(slot) + (isTrie(occupant) ? '' : occupant.name), cid, totalBytes })
  }
  const data = slotBits(trie.slots.keys())
  const unixfs = { kind: 'shard', data, blockSizes: [], hashType: murmurCode, fanout: shardFanout } as const
  return put(encodeNode(unixfs, links), links, sink)
}

async function leaf(chunk: Uint8Array, sink: Sink): Promise<Built> {
  const block = blockOf(rawCodec, chunk)
  await sink(block)
  return { cid: block.cid, totalBytes: chunk.length }
}

async function parent(parts: readonly Part[], sink: Sink): Promise<Part> {
  const links = parts.map(({ cid, totalBytes }) => ({ name: '', cid, totalBytes }))
  const blockSizes = parts.map(part => part.fileBytes)
  const fileBytes = blockSizes.reduce((sum, size) => sum + size, 0)
  const block = encodeNode({ kind: 'file', data: empty, sizeBytes: fileBytes, blockSizes }, links)
  return { ...(await put(block, links, sink)), fileBytes }
}

async function put(block: Block, links: readonly Link[], sink: Sink): Promise<Built> {
  await sink(block)
  return {
    cid: block.cid,
    totalBytes: links.reduce((sum, link) => sum + link.totalBytes, block.bytes.length),
  }
}

function built({ cid, totalBytes }: Part): Built {
  return { cid, totalBytes }
}

/** Splits a stream into chunks of `sizeBytes`. Copies only chunks that consist of several pieces. */
async function* chunks(
  pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  sizeBytes: number,
): AsyncIterable<Uint8Array> {
  let parts: Uint8Array[] = []
  let filled = 0
  const join = (): Uint8Array => (parts.length === 1 ? parts[0]! : concatBytes(parts))
  for await (let piece of pieces) {
    while (piece.length > 0) {
      const taken = piece.subarray(0, sizeBytes - filled)
      parts.push(taken)
      filled += taken.length
      piece = piece.subarray(taken.length)
      if (filled < sizeBytes) continue
      yield join()
      parts = []
      filled = 0
    }
  }
  if (filled > 0) yield join()
}

function checkNames(entries: readonly { readonly name: string }[]): void {
  const seen = new Set<string>()
  for (const { name } of entries) {
    const bad = name === '' || name === '.' || name === '..' || /[/\0]/.test(name) || seen.has(name)
    if (bad || Buffer.byteLength(name) > nameBytesMax || !name.isWellFormed()) {
      throw new Fault('content/unsupported', `a directory entry cannot be named ${JSON.stringify(name)}`)
    }
    seen.add(name)
  }
}
