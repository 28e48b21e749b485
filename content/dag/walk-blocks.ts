// Visits all blocks below a root, each once, to store a site.
//
// The walk is depth-first with a window of concurrent loads, so that the latency of the network is paid once for each
// window and not for each block. Untrusted DAGs are limited in three ways: every CID is visited once (a million links
// to one block cause one visit), at most `blocksMax` blocks are visited, and nothing deeper than `depthMax` is
// followed. Hash links cannot form a cycle, because no block can contain its own hash.
//
// Versions of a site share most folders. The blocks of those that the caller knows are visited by their names alone,
// which takes a hundredth of the time.

import type { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import { dagPbCodec, formatCid, parseCid } from './cid.ts'
import { linksOf } from './decode-node.ts'

/** A file of 174³ chunks below a HAMT of 8 levels and 100 folders stays far below. */
const depthMax = 256

/** The blocks that a dag-pb block links to, by their canonical CIDs. */
export type NodeLinks = {
  readonly nodes: readonly string[]
  /** Blocks without links. */
  readonly leaves: readonly string[]
}

export type KnownNodes = {
  /** Undefined for a node that has not been read before. */
  readonly linksOf: (node: string) => NodeLinks | undefined
  /** Visits the stored ones of these blocks. Returns the others, for which `visit` is called. */
  readonly visitStored: (blocks: readonly string[]) => readonly string[]
}

export type WalkOptions = {
  readonly root: CID
  /**
   * Called once for each block. Must return the verified bytes of dag-pb blocks; may return undefined for raw ones.
   * `totalBytes` is the size of the block and everything below it, as its parent claims; 0 for the root.
   */
  readonly visit: (cid: CID, totalBytes: number) => Promise<Uint8Array | undefined>
  /** Returns true for a block without links that it has visited without waiting. `visit` gets the others. */
  readonly visitNow?: ((leaf: CID) => boolean) | undefined
  readonly blocksMax: number
  /** Maximum number of concurrent visits. */
  readonly windowBlocks: number
  readonly signal?: AbortSignal
  readonly known?: KnownNodes
  /** Called for each dag-pb block, known or not. */
  readonly onNode?: (node: string, links: NodeLinks) => void
}

type Visit = { readonly cid: CID; readonly totalBytes: number; readonly depth: number }

/**
 * Resolves to the number of blocks after all were visited. Throws the first error of `visit` (no further visits begin
 * then), `bytes/too-large` at a limit, and the reason of the signal when aborted.
 */
export async function walk(options: WalkOptions): Promise<number> {
  const seen = new Set<string>([formatCid(options.root)])
  const waiting: Visit[] = [{ cid: options.root, totalBytes: 0, depth: 0 }]
  let running = 0
  let visitEnded = (): void => {}
  let failure: { error: unknown } | undefined
  options.signal?.throwIfAborted()

  /** Returns false for a block that has been seen. */
  const isNew = (key: string, depth: number): boolean => {
    if (seen.has(key)) return false
    if (seen.size >= options.blocksMax) throw tooLarge(`more than ${options.blocksMax} blocks`, options.root)
    if (depth >= depthMax) throw tooLarge(`deeper than ${depthMax} levels`, options.root)
    seen.add(key)
    return true
  }

  /** Visits a known node and everything below it. */
  const visitKnown = (top: string, known: KnownNodes, topDepth: number): void => {
    const blocks: string[] = []
    const absent: string[] = []
    const nodes = [{ node: top, depth: topDepth }]
    for (let next = nodes.pop(); next !== undefined; next = nodes.pop()) {
      const { node, depth } = next
      const links = known.linksOf(node)
      if (links === undefined) {
        absent.push(node)
        continue
      }
      options.onNode?.(node, links)
      blocks.push(node)
      for (const leaf of links.leaves) if (isNew(leaf, depth)) blocks.push(leaf)
      for (const inner of links.nodes) if (isNew(inner, depth)) nodes.push({ node: inner, depth: depth + 1 })
    }
    absent.push(...known.visitStored(blocks))
    for (const key of absent) waiting.push({ cid: parseCid(key), totalBytes: 0, depth: topDepth })
  }

  const step = async ({ cid, totalBytes, depth }: Visit): Promise<void> => {
    const bytes = await options.visit(cid, totalBytes)
    if (cid.code !== dagPbCodec || bytes === undefined) return
    const nodes: string[] = []
    const leaves: string[] = []
    // Pushed in reverse, so that blocks are visited in the order of the files.
    for (const link of linksOf(cid, bytes).toReversed()) {
      const key = formatCid(link.cid)
      const isNode = link.cid.code === dagPbCodec
      ;(isNode ? nodes : leaves).push(key)
      if (!isNew(key, depth) || (!isNode && options.visitNow?.(link.cid))) continue
      if (isNode && options.known?.linksOf(key) !== undefined) visitKnown(key, options.known, depth + 1)
      else waiting.push({ cid: link.cid, totalBytes: link.totalBytes, depth: depth + 1 })
    }
    options.onNode?.(formatCid(cid), { nodes, leaves })
  }

  const run = async (visit: Visit): Promise<void> => {
    running++
    try {
      await step(visit)
    } catch (error) {
      failure ??= { error }
    }
    running--
    visitEnded()
  }

  while (running > 0 || (failure === undefined && waiting.length > 0)) {
    while (failure === undefined && waiting.length > 0 && running < options.windowBlocks)
      void run(waiting.pop()!)
    if (running > 0) await new Promise<void>(resolve => (visitEnded = resolve))
    if (options.signal?.aborted) failure ??= { error: options.signal.reason }
  }
  if (failure !== undefined) throw failure.error
  return seen.size
}

function tooLarge(what: string, root: CID): Fault {
  return new Fault('bytes/too-large', `${what} below ${formatCid(root)}`)
}
