// Prefetches the blocks of a path and the beginning of its file in one stream, for visitors that request them one by
// one.
//
// Without it, a visitor on an edge that lacks the site waits one round trip for the directory, one for the node of the
// file and one for its first block. Instead all of them are requested at once (`CarStreams.prefetch`), and a visitor
// that requests a block which the stream will bring waits for the stream: while the path is resolved, every visitor of
// the same path; after that, visitors of blocks that the node of the file names. Nobody waits for a stream that was
// silent for longer than `silenceMs`.

import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import type { Clock } from '../../base/io/clock.ts'
import type { Block } from '../dag/block.ts'
import { formatCid, rawCodec } from '../dag/cid.ts'
import { decodeNode } from '../dag/decode-node.ts'
import type { PrefetchStart } from './car-streams.ts'

/** The position of a visitor on `path` from the root of a site. `rest` is the remaining part. */
export type PathPosition = { readonly path: string; readonly rest: string }

export interface Prefetcher<Prefetched extends Block> {
  /**
   * Resolves to the block when a stream brings it; undefined if none will do so soon. Starts a stream for a visitor
   * with a position.
   */
  get(
    cid: CID,
    root: CID,
    way: PathPosition | undefined,
    signal: AbortSignal,
  ): Promise<Prefetched | undefined>
}

export type PrefetcherOptions<Prefetched extends Block> = {
  /** The stream may end early. It outlasts its visitors, because later ones need its blocks too. */
  readonly open: (start: PrefetchStart) => AsyncIterable<Prefetched>
  readonly clock: Clock
  readonly silenceMs: number
  /** Leading bytes of a file that a stream delivers. Visitors do not wait for later blocks. */
  readonly headBytes: number
}

type PrefetchStream<Prefetched> = {
  readonly blocks: Map<string, Prefetched>
  /** Blocks that the file's nodes link to. */
  readonly expected: Set<string>
  isOver: boolean
  lastAt: number
  waiting: (() => void)[]
}

/** Bounds memory: a stream holds up to a few megabytes until it ends. */
const streamsMax = 16
/** Minimum interval between streams for one path. Meanwhile its missing blocks are fetched one by one. */
const pauseMs = 10_000
const endedMax = 1000

export function createPrefetcher<Prefetched extends Block>(
  options: PrefetcherOptions<Prefetched>,
): Prefetcher<Prefetched> {
  const { clock, silenceMs } = options
  const byPath = new Map<string, PrefetchStream<Prefetched>>()
  const endedAt = new LRUCache<string, number>({ max: endedMax })

  const run = async (
    stream: PrefetchStream<Prefetched>,
    key: string,
    start: PrefetchStart,
  ): Promise<void> => {
    try {
      for await (const block of options.open(start)) {
        stream.lastAt = clock.now()
        stream.blocks.set(formatCid(block.cid), block)
        for (const cid of firstLinks(block, options.headBytes)) stream.expected.add(formatCid(cid))
        wakeAll(stream)
      }
    } catch {
      // Visitors fetch the missing blocks one by one.
    }
    stream.isOver = true
    byPath.delete(key)
    endedAt.set(key, clock.now())
    wakeAll(stream)
  }

  const begin = (key: string, start: PrefetchStart): PrefetchStream<Prefetched> | undefined => {
    const ended = endedAt.get(key) ?? Number.NEGATIVE_INFINITY
    if (byPath.size >= streamsMax || clock.now() - ended < pauseMs) return undefined
    const state = { isOver: false, lastAt: clock.now(), waiting: [] }
    const stream: PrefetchStream<Prefetched> = { blocks: new Map(), expected: new Set(), ...state }
    byPath.set(key, stream)
    void run(stream, key, start)
    return stream
  }

  /** Resolves to true at the next block or the end of the stream, and to false when it is silent for too long. */
  const nextOf = (stream: PrefetchStream<Prefetched>, signal: AbortSignal): Promise<boolean> =>
    new Promise((resolve, reject) => {
      const settle = (isAlive: boolean): void => {
        cancel()
        signal.removeEventListener('abort', abort)
        resolve(isAlive)
      }
      const abort = (): void => {
        cancel()
        reject(signal.reason)
      }
      const cancel = clock.after(stream.lastAt + silenceMs - clock.now(), () => settle(false))
      signal.addEventListener('abort', abort, { once: true })
      stream.waiting.push(() => settle(true))
    })

  return {
    async get(cid, root, way, signal) {
      const wanted = formatCid(cid)
      const site = `${formatCid(root)}/`
      const key = way && site + way.path
      const streamOf = (): PrefetchStream<Prefetched> | undefined => {
        for (const [other, stream] of byPath)
          if (other.startsWith(site) && (stream.expected.has(wanted) || stream.blocks.has(wanted)))
            return stream
        return undefined
      }
      const stream =
        key === undefined ? streamOf() : (byPath.get(key) ?? begin(key, { root, from: cid, rest: way!.rest }))
      if (stream === undefined) return undefined
      for (;;) {
        const block = stream.blocks.get(wanted)
        if (block !== undefined || stream.isOver) return block
        if (!(await nextOf(stream, signal))) return undefined
      }
    },
  }
}

function wakeAll(stream: { waiting: (() => void)[] }): void {
  for (const wake of stream.waiting.splice(0)) wake()
}

/** Returns the children of a file node within the first `headBytes`, and none for other blocks. */
function firstLinks({ cid, bytes }: Block, headBytes: number): CID[] {
  if (cid.code === rawCodec) return []
  const node = decodeNode(cid, bytes)
  if (node.kind !== 'file') return []
  let offset = node.data.length
  return node.links.flatMap((link, i) => {
    const starts = offset
    offset += node.blockSizes[i]!
    return starts < headBytes ? [link.cid] : []
  })
}
