// Selects the blocks that a path and a scope need, in the order of a CAR: to send such a CAR, and to verify one while
// it arrives.
//
// The trustless gateway (https://specs.ipfs.tech/http-gateways/trustless-gateway/) sends the blocks along the path,
// then a part of the DAG below: `dag-scope`, `entity-bytes`, depth first, with or without duplicates. `select` is that
// walk as a coroutine without I/O: it yields the next CID and receives its bytes. A sender supplies them from its
// store (`exportDag`), a receiver from the next block of the stream (`verifyCarStream`), so both agree on every block
// by construction. A receiver buffers one block at most, and an unexpected block is a Fault. Identity CIDs contain
// their bytes and are never requested.
//
//   const wanted = { root, path: 'a/b.html', scope: 'entity', duplicates: false }
//   for await (const { cid, bytes } of verifyCarStream(wanted, chunks, 64 * mib)) keep(cid, bytes)

import type { CID } from 'multiformats/cid'
import { concatBytes } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import type { Block } from './block.ts'
import { readCar, writeCar } from './car.ts'
import { formatCid, inlineBytes, rawCodec } from './cid.ts'
import { decodeNode, type Link, type Node } from './decode-node.ts'
import { descend, type GetBlock, type PathEnd } from './resolve-path.ts'
import { labelLength } from './sharded-directory.ts'

/** The part of the DAG at the end of the path: its first block; one file or one directory listing; everything. */
export type Scope = 'block' | 'entity' | 'all'

/**
 * First and last byte of a file, inclusive. Negative values count from its end; without `last` the range ends there.
 */
export type EntityBytes = { readonly first: number; readonly last: number | undefined }

export type Selection = {
  readonly root: CID
  /** Percent-decoded, with segments joined by '/'; '' for the root itself. */
  readonly path: string
  readonly scope: Scope
  /** Implies the scope 'entity'. Ignored unless the path leads to a file. */
  readonly bytes?: EntityBytes
  /** Whether a block is sent each time that the walk reaches it (`dups=y`), or only once. */
  readonly duplicates: boolean
  /** Maximum number of blocks; by default 262,144, which is 64 GiB in chunks of 256 KiB. */
  readonly blocksMax?: number
}

/** Yields the required CID and some that follow it, and receives the verified bytes of the first. */
type Walk<Result = void> = Generator<readonly [CID, ...CID[]], Result, Uint8Array>

/** Number of blocks that are loaded concurrently, so that waits for the disk or the thread pool overlap. */
const windowBlocks = 8
/** Size as stated by the parent. A false size costs eight blocks of 2 MiB. */
const smallBytes = 32 * 1024
/** Size of one write to a socket. */
const pieceBytes = 16 * 1024
const blocksMaxDefault = 2 ** 18
/** Links of all nodes above the current one: about 100 MB of memory. */
const linksMax = 2 ** 18
/** As in walk-blocks.ts: 100 folders with a HAMT and a file of 174³ chunks stay far below. */
const depthMax = 256

/**
 * The walk. Returns the end of the path after all blocks were requested, or undefined if the blocks prove that the path
 * does not exist. Throws `content/unsupported`, `bytes/malformed` for invalid nodes, `bytes/too-large` at a limit.
 */
export function* select(selection: Selection): Walk<PathEnd | undefined> {
  const { scope, bytes, duplicates } = selection
  const budget = { blocks: selection.blocksMax ?? blocksMaxDefault, links: linksMax }
  const terminus = yield* along(selection, budget)
  if (terminus === undefined || (scope === 'block' && bytes === undefined)) return terminus
  const span = bytes && spanOf(terminus.node, bytes)
  if (span === 'outside' || span === 'empty') return terminus
  const isAll = scope === 'all' && bytes === undefined
  const below: Below = { budget, isAll, duplicates, whole: new Set(), parted: new Map() }
  yield* children(below, terminus.node, span, 0)
  return terminus
}

/** The blocks of a selection. Some are loaded ahead. Throws as `select`, and what `get` throws. */
export async function* exportDag(
  get: GetBlock,
  selection: Selection,
): AsyncGenerator<Block, PathEnd | undefined> {
  let loading = new Map<string, Promise<Uint8Array>>()
  return yield* driven(selection, wanted => {
    const next = new Map<string, Promise<Uint8Array>>()
    for (const cid of wanted) {
      const key = formatCid(cid)
      const loaded = loading.get(key) ?? get(cid)
      // An error of a block that is never reached is ignored; one that is reached throws again.
      loaded.catch(() => {})
      next.set(key, loaded)
    }
    loading = next
    return next.get(formatCid(wanted[0]))!
  })
}

async function* driven(
  selection: Selection,
  load: (wanted: readonly [CID, ...CID[]]) => Promise<Uint8Array>,
): AsyncGenerator<Block, PathEnd | undefined> {
  const walk = select(selection)
  let step = walk.next()
  while (!step.done) {
    const bytes = await load(step.value)
    yield { cid: step.value[0], bytes }
    step = walk.next(bytes)
  }
  return step.value
}

/** Exports the selection as a CAR with its root. */
export function exportCar(get: GetBlock, selection: Selection): AsyncGenerator<Uint8Array> {
  return joinSmall(writeCar([selection.root], exportDag(get, selection)))
}

/** Sends the header at once, then joins small blocks: ten thousand take a hundred writes. */
export async function* joinSmall(parts: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let waiting: Uint8Array[] = []
  let bytes = pieceBytes
  for await (const part of parts) {
    waiting.push(part)
    bytes += part.length
    if (bytes < pieceBytes) continue
    yield waiting.length === 1 ? part : concatBytes(waiting)
    waiting = []
    bytes = 0
  }
  if (waiting.length > 0) yield concatBytes(waiting)
}

/**
 * Verifies that a CAR in the order `dfs` has exactly the blocks of the selection, and yields them. The CAR is complete
 * if the stream was consumed to its end. Returns as `select`. Throws `content/missing` for a truncated stream,
 * `content/mismatch` for an unexpected or invalid block, and as `readCar` and `select`.
 */
export async function* verifyCarStream(
  selection: Selection,
  chunks: AsyncIterable<Uint8Array>,
  bytesMax: number,
): AsyncGenerator<Block, PathEnd | undefined> {
  const blocksMax = selection.blocksMax ?? blocksMaxDefault
  const { blocks } = await readCar(chunks, { blocksMax, bytesMax })
  const next = async ([wanted]: readonly [CID, ...CID[]]): Promise<Uint8Array> => {
    const got = await blocks.next()
    if (got.done) throw new Fault('content/missing', `a CAR that ends before ${formatCid(wanted)}`)
    if (!got.value.cid.equals(wanted)) {
      const instead = `${formatCid(got.value.cid)} where ${formatCid(wanted)} comes next`
      throw new Fault('content/mismatch', `a CAR with ${instead}`)
    }
    return got.value.bytes
  }
  try {
    const terminus = yield* driven(selection, next)
    if (!(await blocks.next()).done)
      throw new Fault('content/mismatch', 'a CAR with more blocks than requested')
    return terminus
  } finally {
    await blocks.return(undefined)
  }
}

/** The request target at a gateway, such as `/ipfs/bafy…/a/b.html?format=car&dag-scope=entity…`. */
export function carTarget({ root, path, scope, bytes, duplicates }: Selection): string {
  const segments = [formatCid(root), ...path.split('/').filter(segment => segment !== '')]
  const range = bytes && `&entity-bytes=${bytes.first}:${bytes.last ?? '*'}`
  const shape = `dag-scope=${bytes ? 'entity' : scope}${range ?? ''}&car-order=dfs&car-dups=${duplicates ? 'y' : 'n'}`
  return `/ipfs/${segments.map(encodeURIComponent).join('/')}?format=car&${shape}`
}

/** The Accept field of the request, and the Content-Type of responses that `verifyCarStream` can read. */
export function carType(duplicates: boolean): string {
  return `application/vnd.ipld.car; version=1; order=dfs; dups=${duplicates ? 'y' : 'n'}`
}

/** The range in a file; undefined unless `node` is a file, and empty if the range ends before it begins. */
export function spanOf(node: Node, { first, last }: EntityBytes): Span | 'outside' | 'empty' | undefined {
  if (node.kind !== 'file') return undefined
  const size = node.sizeBytes
  const start = first < 0 ? Math.max(0, size + first) : first
  const end = last === undefined ? size : Math.min(size, (last < 0 ? size + last : last) + 1)
  if (size > 0 && (start >= size || end <= 0)) return 'outside'
  return start < end ? { start, end } : 'empty'
}

/** Bytes [start, end), counted from the first byte of the node. */
type Span = { readonly start: number; readonly end: number }

type Budget = { blocks: number; links: number }

type Below = {
  readonly budget: Budget
  readonly isAll: boolean
  readonly duplicates: boolean
  /** Nodes already sent with their whole subtree, which are not sent again. */
  readonly whole: Set<string>
  /** Nodes that were sent with a part of what is below them: at most two a level, at the ends of a range. */
  readonly parted: Map<string, Node>
}

type Part = Pick<Link, 'cid' | 'totalBytes'> & {
  readonly span: Span | undefined
  readonly sizeBytes: number | undefined
}

function count(budget: Budget): void {
  if (--budget.blocks < 0) throw new Fault('bytes/too-large', 'a CAR with too many blocks')
}

function* open(budget: Budget, cid: CID, after: readonly CID[]): Walk<Node> {
  const inline = inlineBytes(cid)
  if (inline === undefined) count(budget)
  return decodeNode(cid, inline ?? (yield [cid, ...after]))
}

/** The blocks along the path, each counted. */
function* along({ root, path }: Selection, budget: Budget): Walk<PathEnd | undefined> {
  const way = descend(root, path)
  let step = way.next()
  while (!step.done) {
    count(budget)
    step = way.next(yield [step.value[0]])
  }
  return step.value
}

function* children(below: Below, node: Node, span: Span | undefined, depth: number): Walk {
  const parts = partsOf(below, node, span)
  if (parts.length === 0) return
  if (depth >= depthMax) throw new Fault('bytes/too-large', `a DAG deeper than ${depthMax} levels`)
  below.budget.links -= parts.length
  if (below.budget.links < 0) throw new Fault('bytes/too-large', `more than ${linksMax} links at once`)
  for (const [i, part] of parts.entries()) yield* visit(below, part, leavesAfter(parts, i), node, depth)
  below.budget.links += parts.length
}

/** The small leaves that follow. An inner node is followed by its own blocks, and large blocks gain nothing. */
function leavesAfter(parts: readonly Part[], i: number): readonly CID[] {
  const next = parts.slice(i + 1, i + windowBlocks)
  const other = next.findIndex(({ cid, totalBytes }) => cid.code !== rawCodec || totalBytes > smallBytes)
  return (other === -1 ? next : next.slice(0, other)).map(({ cid }) => cid)
}

function* visit(
  below: Below,
  { cid, span, sizeBytes }: Part,
  after: readonly CID[],
  parent: Node,
  depth: number,
): Walk {
  const key = formatCid(cid)
  if (below.whole.has(key)) return
  const node = below.parted.get(key) ?? (yield* open(below.budget, cid, after))
  if (!below.duplicates) {
    if (span === undefined) below.whole.add(key)
    else below.parted.set(key, node)
  }
  if (!below.isAll && node.kind !== parent.kind) {
    throw new Fault('bytes/malformed', `a ${parent.kind} with a part that is a ${node.kind}`)
  }
  if (sizeBytes !== undefined && node.kind === 'file' && node.sizeBytes !== sizeBytes) {
    throw new Fault('bytes/malformed', `a part of ${node.sizeBytes} bytes; its parent states ${sizeBytes}`)
  }
  yield* children(below, node, span, depth + 1)
}

/** The selected links of a node: all, those of a directory listing, or those of a file within the range. */
function partsOf({ isAll }: Below, node: Node, span: Span | undefined): Part[] {
  const whole = ({ cid, totalBytes }: Link): Part => ({
    cid,
    totalBytes,
    span: undefined,
    sizeBytes: undefined,
  })
  if (isAll || (node.kind === 'file' && span === undefined)) return node.links.map(whole)
  if (node.kind === 'shard')
    return node.links.filter(({ name }) => name.length === labelLength(node.fanout)).map(whole)
  return node.kind === 'file' ? partsWithin(node, span!) : []
}

function partsWithin(node: Extract<Node, { kind: 'file' }>, { start, end }: Span): Part[] {
  const parts: Part[] = []
  let offset = node.data.length
  for (const [i, { cid, totalBytes }] of node.links.entries()) {
    const sizeBytes = node.blockSizes[i]!
    const [from, to] = [Math.max(0, start - offset), Math.min(sizeBytes, end - offset)]
    const isWhole = from === 0 && to === sizeBytes
    if (from < to)
      parts.push({ cid, totalBytes, span: isWhole ? undefined : { start: from, end: to }, sizeBytes })
    offset += sizeBytes
  }
  return parts
}
