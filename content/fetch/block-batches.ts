// Fetches small blocks of a site in batches, for an edge that stores the whole site.
//
// A request for each block costs both edges more time than the block itself. So blocks that are requested while others
// arrive wait, and share the next stream. A provider sends the blocks in the requested order and may end early: blocks
// before the last one that arrived are missing there, later ones are requested again. A caller whose block does not
// arrive fetches it alone, with all providers and retries.

import type { CID } from 'multiformats/cid'
import { listedMax } from '../../base/api/peers.ts'
import type { Block } from '../dag/block.ts'
import { formatCid } from '../dag/cid.ts'

export interface BlockBatches<Delivered extends Pick<Block, 'cid'>> {
  /** Resolves to undefined if no stream brings the block. Rejects with the reason of the signal. */
  get(cid: CID, root: CID, signal: AbortSignal): Promise<Delivered | undefined>
}

/** Streams blocks of the site `root`. May end early. Throws only the reason of the signal. */
type OpenBatch<Delivered> = (
  root: CID,
  cids: readonly [CID, ...CID[]],
  signal: AbortSignal,
) => AsyncIterable<Delivered>

interface Waiter<Delivered> {
  readonly cid: CID
  settle(block: Delivered | undefined): void
  /** The site's queue, or the running batch that holds the request. */
  group: Group<Delivered>
}

interface Group<Delivered> {
  readonly waiters: Map<string, Waiter<Delivered>>
  /** Called when the last caller has left. */
  abandoned(): void
}

interface Queue<Delivered> extends Group<Delivered> {
  streams: number
}

/** One stream of a site arrives while the blocks of the other are written. */
const streamsMax = 2

export function createBlockBatches<Delivered extends Pick<Block, 'cid'>>(
  open: OpenBatch<Delivered>,
): BlockBatches<Delivered> {
  const queues = new Map<string, Queue<Delivered>>()

  /** Callers by signal. They share one listener, because adding or removing a listener takes linear time. */
  const callers = new WeakMap<AbortSignal, Set<() => void>>()
  const onAbort = ({ target }: Event): void => {
    for (const leave of callers.get(target as AbortSignal)!) leave()
  }

  const start = (root: CID, queue: Queue<Delivered>): void => {
    while (queue.streams < streamsMax && queue.waiters.size > 0) void run(root, queue)
    const site = formatCid(root)
    if (queue.streams === 0 && queues.get(site) === queue) queues.delete(site)
  }

  const run = async (root: CID, queue: Queue<Delivered>): Promise<void> => {
    queue.streams++
    const stop = new AbortController()
    const waiters = new Map([...queue.waiters].slice(0, listedMax))
    const batch: Group<Delivered> = { waiters, abandoned: () => stop.abort() }
    for (const [key, waiter] of waiters) {
      queue.waiters.delete(key)
      waiter.group = batch
    }
    const positions = new Map([...waiters.keys()].map((key, i) => [key, i]))
    const cids = [...waiters.values()].map(({ cid }) => cid) as [CID, ...CID[]]
    let reached = -1
    try {
      for await (const block of open(root, cids, stop.signal)) {
        const key = formatCid(block.cid)
        reached = Math.max(reached, positions.get(key)!)
        waiters.get(key)?.settle(block)
        waiters.delete(key)
      }
    } catch (error) {
      if (!stop.signal.aborted) throw error
    }
    for (const [key, waiter] of waiters) {
      if (reached === -1 || positions.get(key)! < reached || queue.waiters.has(key)) waiter.settle(undefined)
      else {
        waiter.group = queue
        queue.waiters.set(key, waiter)
      }
    }
    queue.streams--
    start(root, queue)
  }

  return {
    get(cid, root, signal) {
      const key = formatCid(cid)
      const site = formatCid(root)
      let queue = queues.get(site)
      if (queue === undefined) {
        queue = { waiters: new Map(), abandoned() {}, streams: 0 }
        queues.set(site, queue)
      }
      const group = queue
      return new Promise((resolve, reject) => {
        if (signal.aborted) return reject(signal.reason)
        if (group.waiters.has(key)) return resolve(undefined)
        const leaving = callers.get(signal) ?? new Set()
        const leave = (): void => {
          const { waiters, abandoned } = waiter.group
          waiters.delete(key)
          if (waiters.size === 0) abandoned()
          reject(signal.reason)
        }
        const settle = (block: Delivered | undefined): void => {
          leaving.delete(leave)
          if (leaving.size === 0) signal.removeEventListener('abort', onAbort)
          resolve(block)
        }
        const waiter: Waiter<Delivered> = { cid, settle, group }
        if (leaving.size === 0) signal.addEventListener('abort', onAbort, { once: true })
        callers.set(signal, leaving.add(leave))
        group.waiters.set(key, waiter)
        // Blocks that are requested at the same time share a stream.
        queueMicrotask(() => start(root, group))
      })
    },
  }
}
