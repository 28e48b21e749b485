// A node: one block interpreted as a part of a file system.
//
// Everything that reads a DAG (paths, listings, files, walks) uses `decodeNode`, so the checks of untrusted nodes are
// here: supported links only, sizes that add up, and a shard geometry that lookups can use. dag-pb specification:
// https://ipld.io/specs/codecs/dag-pb/spec/ ; UnixFS: https://specs.ipfs.tech/unixfs/

import * as dagPb from '@ipld/dag-pb'
import { varint } from 'multiformats'
import type { CID } from 'multiformats/cid'
import { fromUtf8 } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { createSieve } from '../../base/sieve-cache.ts'
import { type Block, blockOf } from './block.ts'
import { dagPbCodec, formatCid, rawCodec, supportedCid } from './cid.ts'
import { encodeDagPb } from './encode-node.ts'
import { labelLength, murmurCode } from './sharded-directory.ts'
import { decodeUnixfs, encodeUnixfs, type Unixfs } from './unixfs.ts'

export type Link = {
  readonly name: string
  readonly cid: CID
  /** Size of all blocks below, as the parent claims. Use it for progress and listings, never for limits. */
  readonly totalBytes: number
}

export type Node =
  | {
      kind: 'file'
      data: Uint8Array
      links: readonly Link[]
      blockSizes: readonly number[]
      sizeBytes: number
    }
  | Folder
  | { kind: 'symlink'; links: readonly Link[]; target: string }

/** The name of a shard's link is the label of its slot, and then the name of an entry. A deeper shard has no name. */
type Folder = ({ kind: 'directory' } | { kind: 'shard'; fanout: number }) & {
  links: readonly Link[]
  /** Set if `links` is decoded on each use. */
  find?: (key: string) => Link | undefined
}

const noLinks: readonly Link[] = []
/** PATH_MAX of Linux. */
const targetBytesMax = 4096

/** Throws `bytes/malformed` or `content/unsupported`. `bytes` must have been verified. */
export function decodeNode(cid: CID, bytes: Uint8Array): Node {
  if (cid.code === rawCodec) {
    return { kind: 'file', data: bytes, links: noLinks, blockSizes: [], sizeBytes: bytes.length }
  }
  const { links, data } = decodeDagPb(bytes)
  if (data === undefined) throw new Fault('content/unsupported', 'a dag-pb node without UnixFS data')
  const unixfs = decodeUnixfs(data)
  switch (unixfs.kind) {
    case 'raw':
    case 'file':
      return fileNode(unixfs, links)
    case 'directory':
      return { kind: 'directory', links }
    case 'shard':
      return shardNode(unixfs, links)
    case 'symlink':
      return symlinkNode(unixfs)
  }
}

export type Decoder = typeof decodeNode & {
  /** Returns the bytes of a cached node. */
  blockOf(cid: string): Uint8Array | undefined
}

/** Approximate memory of one link, and of its place in an index without its name. */
const linkBytes = { decoded: 700, indexed: 60 }
/** A larger folder is cached as its block with an index. */
const decodedLinksMax = 64

/**
 * `decodeNode` with a cache of directories and of the inner nodes of files. Nearly every request passes one, and
 * decoding takes six times as long as the rest of a path lookup.
 */
export function createDecoder(options: { bytesMax: number }): Decoder {
  const cache = createSieve<{ readonly node: Node; readonly bytes: Uint8Array; readonly heldBytes: number }>({
    bytesMax: options.bytesMax,
    bytesOf: ({ heldBytes }) => heldBytes,
  })
  const decode: typeof decodeNode = (cid, bytes) => {
    if (cid.code === rawCodec) return decodeNode(cid, bytes)
    const key = formatCid(cid)
    const cached = cache.get(key)
    if (cached !== undefined) return cached.node
    const node = decodeNode(cid, bytes)
    const count = node.links.length
    if ((node.kind === 'directory' || node.kind === 'shard') && count > decodedLinksMax) {
      const heldBytes = 1.5 * bytes.length + linkBytes.indexed * count
      cache.set(key, { node: indexed(node, bytes), bytes, heldBytes })
    } else if (node.kind === 'directory' || count > 0) {
      // Links are views of their block.
      cache.set(key, { node, bytes, heldBytes: Math.max(bytes.length, linkBytes.decoded * count) })
    }
    return node
  }
  return Object.assign(decode, { blockOf: (key: string) => cache.get(key)?.bytes })
}

/** Returns the first link with this name, or in a shard with this label. */
export function findLink(folder: Folder, key: string): Link | undefined {
  return folder.find ? folder.find(key) : folder.links.find(link => keyOf(folder, link) === key)
}

const keyOf = (folder: Folder, { name }: Link): string =>
  folder.kind === 'shard' ? name.slice(0, labelLength(folder.fanout)) : name

/** Keeps the place of each link in the block. The field of one link is a valid node by itself. */
function indexed(folder: Folder, bytes: Uint8Array): Folder {
  const linkAt = (start: number) => decodeDagPb(bytes.subarray(start, fieldEnd(bytes, start))).links[0]
  const starts = new Map<string, number>()
  // The data of a node may precede its links.
  let start = linkAt(0) === undefined ? fieldEnd(bytes, 0) : 0
  for (const link of folder.links) {
    starts.getOrInsert(keyOf(folder, link), start)
    start = fieldEnd(bytes, start)
  }
  return {
    ...folder,
    get links() {
      return decodeDagPb(bytes).links
    },
    find: key => (starts.has(key) ? linkAt(starts.get(key)!) : undefined),
  }
}

/** Each field of a valid node has a tag, a length and that many bytes. */
function fieldEnd(bytes: Uint8Array, start: number): number {
  const lengthAt = start + varint.decode(bytes, start)[1]
  const [length, lengthBytes] = varint.decode(bytes, lengthAt)
  return lengthAt + lengthBytes + length
}

/** The links of a block; none for raw blocks. Throws as `decodeNode`. */
export function linksOf(cid: CID, bytes: Uint8Array): readonly Link[] {
  return cid.code === rawCodec ? noLinks : decodeNode(cid, bytes).links
}

/** `links` must be sorted by `byName`; links of files have no names. */
export function encodeNode(unixfs: Unixfs, links: readonly Link[]): Block {
  return blockOf(dagPbCodec, encodeDagPb(encodeUnixfs(unixfs), links))
}

/** Order of links in dag-pb: by the bytes of their UTF-8 names, which are not encoded for it. */
export function byName(
  { name: a }: { readonly name: string },
  { name: b }: { readonly name: string },
): number {
  const length = Math.min(a.length, b.length)
  for (let i = 0; i < length; i++) {
    const difference = utf8Rank(a.charCodeAt(i)) - utf8Rank(b.charCodeAt(i))
    if (difference !== 0) return difference
  }
  return a.length - b.length
}

/** UTF-8 puts characters above U+FFFF last; their halves in UTF-16 are 0xd800 to 0xdfff. */
function utf8Rank(unit: number): number {
  if (unit < 0xd800) return unit
  return unit < 0xe000 ? unit + 0x2000 : unit - 0x800
}

function decodeDagPb(bytes: Uint8Array): { links: Link[]; data: Uint8Array | undefined } {
  try {
    const node = dagPb.decode(bytes)
    const links = node.Links.map(({ Hash, Name, Tsize }) => ({
      name: Name ?? '',
      cid: supportedCid(Hash),
      totalBytes: Tsize ?? 0,
    }))
    return { links, data: node.Data }
  } catch (cause) {
    if (isFault(cause)) throw cause
    throw new Fault('bytes/malformed', 'not a dag-pb node', { cause })
  }
}

function fileNode(unixfs: Unixfs, links: readonly Link[]): Node {
  const { data, blockSizes } = unixfs
  if (blockSizes.length !== links.length) {
    throw new Fault('bytes/malformed', `${links.length} links with ${blockSizes.length} sizes`)
  }
  const sizeBytes = blockSizes.reduce((sum, size) => sum + size, data.length)
  if (sizeBytes > Number.MAX_SAFE_INTEGER || (unixfs.sizeBytes ?? sizeBytes) !== sizeBytes) {
    throw new Fault('bytes/malformed', `a file of ${unixfs.sizeBytes} bytes whose parts have ${sizeBytes}`)
  }
  return { kind: 'file', data, links, blockSizes, sizeBytes }
}

/** Values allowed by the UnixFS specification. */
const fanouts = [8, 16, 32, 64, 128, 256, 512, 1024]

function shardNode({ fanout = 0, hashType }: Unixfs, links: readonly Link[]): Node {
  if (!fanouts.includes(fanout) || hashType !== murmurCode) {
    throw new Fault('content/unsupported', `a shard of fanout ${fanout}, hash ${hashType}`)
  }
  const label = new RegExp(`^[0-9A-F]{${labelLength(fanout)}}`)
  if (links.length > fanout || !links.every(link => label.test(link.name))) {
    throw new Fault('bytes/malformed', 'a shard with links that do not name their slot')
  }
  return { kind: 'shard', links, fanout }
}

/** Throws `bytes/malformed` unless `child` can be a deeper level of a shard with this fanout. */
export function deeperShard(child: Node, fanout: number): Extract<Node, { kind: 'shard' }> {
  if (child.kind === 'shard' && child.fanout === fanout) return child
  throw new Fault('bytes/malformed', 'a shard with a child that is not a shard of its fanout')
}

function symlinkNode(unixfs: Unixfs): Node {
  const target = unixfs.data.length > targetBytesMax ? undefined : fromUtf8(unixfs.data)
  if (target === undefined) throw new Fault('bytes/malformed', 'a symlink with a target that is not text')
  return { kind: 'symlink', links: noLinks, target }
}
